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

// renew replaces an element, unless it has the focus.
function renew(old, now) {
  if (old && now && !old.contains(document.activeElement)) old.replaceWith(document.adoptNode(now));
}

async function follow() {
  const old = document.getElementById("live");
  if (!old) return;
  try {
    const answer = await fetch(location.href);
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const now = page.getElementById("live");
    if (!now) {
      location.reload(); // the work has ended, so the whole page is new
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
