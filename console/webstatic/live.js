// Ctrl+K goes to the search field. A single key would need a way to switch it off (WCAG 2.1.4).
document.addEventListener("keydown", event => {
  const field = document.getElementById("q");
  if (!field || event.key !== "k" || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return;
  event.preventDefault();
  field.focus();
});

// Only a script can open the dialog for printing, so the button is hidden without one.
const printer = document.getElementById("print");
if (printer) {
  printer.hidden = false;
  printer.addEventListener("click", () => window.print());
}

// A box with data-ticks ticks all boxes of that name. It is cleared as soon as one of them is.
for (const all of document.querySelectorAll("[data-ticks]")) {
  for (const box of document.getElementsByName(all.dataset.ticks)) {
    all.addEventListener("change", () => { box.checked = all.checked; });
    box.addEventListener("change", () => { all.checked = false; });
  }
}

// The value of a comparison gets the suggestions of the chosen fact.
for (const fact of document.querySelectorAll("[data-suggests]")) {
  const value = fact.form.elements[fact.dataset.suggests];
  const suggest = () => {
    const options = document.getElementById(fact.value)?.options ?? [];
    value.setAttribute("list", fact.value);
    value.placeholder = Array.from(options, option => option.value).join(" / ");
  };
  fact.addEventListener("change", suggest);
  if (fact.value) suggest();
}

// The editor opens at its first error, and grows with its text.
const editor = document.querySelector(".editor");
if (editor) {
  const [numbers, text] = editor.children;
  editor.scrollTop = (numbers.querySelector(".bad")?.offsetTop ?? 0) - editor.clientHeight / 3;
  text.addEventListener("input", () => {
    text.rows = Math.max(text.rows, text.value.split("\n").length + 1);
    for (let number = numbers.children.length + 1; number <= text.rows; number++) {
      numbers.appendChild(document.createElement("li")).textContent = number;
    }
    text.scrollTop = 0;
  });
}

// A page with an element "live" is loaded again each second until its work has ended. If the element has
// data-every, the page is loaded again after that many seconds. Only the element and the menu are replaced, so
// the rest of the page keeps the focus and the entries of the person.
const ended = {
  en: "The console has ended, so this work has stopped. The part that was sent before still counts. Open the console again, and repeat the work. Nothing is reported twice.",
  "zh-CN": "控制台已关闭，该操作已中断，此前已提交的部分仍然有效。请重新打开控制台再执行一次：已报送的记录不会重复。",
};
const silent = {
  en: "The console has ended, so this page is out of date. Open the console again.",
  "zh-CN": "控制台已关闭，本页内容不再更新。请重新打开控制台。",
};
let unanswered = 0;

function pause(live) {
  return 1000 * Number(live.dataset.every || 1);
}

// A desk ends an idle session, so the script marks its own requests; see console/desk/signin/activity.go.
const isDesk = document.body.classList.contains("desk");
const mark = /[?&]automatic$/;

function addressWith(query) {
  return location.pathname + query + location.hash;
}

function markedAddress() {
  if (!isDesk) return location.href;
  return addressWith(location.search + (location.search ? "&" : "?") + "automatic");
}

function reload() {
  history.replaceState(null, "", markedAddress());
  location.reload();
}

if (mark.test(location.search)) history.replaceState(null, "", addressWith(location.search.replace(mark, "")));

// renew replaces an element, unless it has the focus. A fold with an id stays open, and keeps the focus on its
// summary, because opening it must not stop new tasks from appearing.
function renew(old, now) {
  if (!old || !now) return;
  const focused = Array.from(old.querySelectorAll("details[id] > summary")).find(summary => summary === document.activeElement);
  if (!focused && old.contains(document.activeElement)) return;
  old.replaceWith(document.adoptNode(now));
  for (const fold of old.querySelectorAll("details[id][open]")) document.getElementById(fold.id)?.setAttribute("open", "");
  if (focused) document.getElementById(focused.parentElement.id)?.querySelector("summary").focus({ preventScroll: true });
}

async function follow() {
  const old = document.getElementById("live");
  if (!old) return;
  try {
    const answer = await fetch(markedAddress());
    const html = answer.ok ? await answer.text() : ""; // the desk's notices have styles that this page forbids
    const page = new DOMParser().parseFromString(html, "text/html");
    const now = page.getElementById("live");
    if (!now) {
      // The work has ended, so the whole page is new. A person who is editing keeps the old one.
      if (editor?.closest("details")?.open) old.remove();
      else reload();
      return;
    }
    renew(old, now);
    renew(document.querySelector(".side"), page.querySelector(".side")); // the menu has new numbers
    document.title = page.title;
    unanswered = 0;
  } catch {
    unanswered++;
    if (unanswered === 3) { // the console has ended, so nobody should wait for the progress
      const notice = document.createElement("p");
      notice.className = "notice bad";
      notice.setAttribute("role", "alert");
      notice.textContent = (old.dataset.every ? silent : ended)[document.documentElement.lang];
      if (old.dataset.every) old.prepend(notice);
      else old.replaceChildren(notice);
    }
  }
  setTimeout(follow, pause(old));
}
const live = document.getElementById("live");
if (live) setTimeout(follow, pause(live));
