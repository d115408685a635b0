package console_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/net/html"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
)

// formsWithoutInput have only buttons, so a mistake cannot lose anything.
var formsWithoutInput = []string{
	"POST /complaints/listing/{id}", "POST /complaints/objected/{number}", "POST /complaints/passed", "POST /decisions/{id}/identified",
	"POST /drafts/{id}", "POST /exceptions/end", "POST /found", "POST /inbox-link/{id}", "POST /report/{number}", "POST /rules/hits",
	"POST /rules/trials", "POST /search", "POST /terminate/{number}", "POST /undo", "POST /verify",
	"POST /proposals/{id}/release", "POST /proposals/{id}/withdraw",
}

// acceptForms gives a fake node the responses that changes need.
func acceptForms(node *fakeNode) {
	node.subject = &apiv1.Subject{Kind: "phone", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: bytes.Repeat([]byte{0xab}, 16)}}}
	node.receipt = &apiv1.Receipt{Result: "bad_field", Field: "note", Text: "is too long", TextZh: "过长"}
	node.holds[0].Group = holdID
}

// TestEachFormKeepsItsInputAfterAMistake fills in each form of each page, and submits it three times: with nonsense
// for its own handler, with a refusal of its first field, and with that refusal while its page cannot be rendered.
func TestEachFormKeepsItsInputAfterAMistake(t *testing.T) {
	untested := console.NewAtDesk(t.Context(), nil, nil).ChangePatterns()
	walk := func(name string, c *console.Console, user *webClient, forms []filledForm) {
		var field string
		refuse := func(pattern string) error {
			untested = slices.DeleteFunc(untested, func(other string) bool { return other == pattern })
			return &client.RefusedError{Receipt: &apiv1.Receipt{Result: "bad_field", Field: field, Text: "is wrong", TextZh: "有误"}}
		}
		inEachLanguage := func(submit func(t *testing.T, web *webClient, language string)) {
			for _, language := range []string{"en", "zh-CN"} {
				t.Run(name+" "+language, func(t *testing.T) {
					web := *user
					web.t = t
					web.get(200, "search?lang="+language)
					submit(t, &web, language)
				})
			}
		}
		for _, isNodeDown := range []bool{false, true} {
			c.RefuseForms(refuse, isNodeDown)
			inEachLanguage(func(t *testing.T, web *webClient, language string) {
				for _, form := range forms {
					if form.method == http.MethodPost {
						field = form.fields[0]
						form.wantKept(t, web, language, field)
					}
				}
			})
		}
		c.RestoreForms()
		inEachLanguage(func(t *testing.T, web *webClient, language string) {
			for _, form := range forms {
				if language == "en" || !strings.HasPrefix(form.action, "proposals/") { // any reason rejects a proposal
					form.wantKept(t, web, language, "")
				}
			}
		})
	}
	for _, role := range []string{"member", "hub", "auditor"} {
		c, draft := startHostileConsole(t, role, acceptForms)
		c.SetUserName("Li") // or the first form that asks for it would take it
		web := openLink(t, c, "")
		walk(role, c, web, web.collectForms(slices.Concat(c.Pages(), slices.Sorted(maps.Values(pageAddresses(t, c, draft))))))
	}
	for name, open := range map[string]func(*testing.T) (*console.Console, *webClient, []filledForm){
		"desk": formsOfADesk, "complaint": formsOfTheHubsComplaint, "newcomer": formsOfNewcomers,
	} {
		c, web, forms := open(t)
		walk(name, c, web, forms)
	}
	for _, pattern := range untested {
		if !slices.Contains(formsWithoutInput, pattern) {
			t.Errorf("no page of this test has the form %s; add its page to pageAddresses", pattern)
		}
	}
}

func formsOfADesk(t *testing.T) (*console.Console, *webClient, []filledForm) {
	s := newOffices(t)
	s.pay("T-1", badMerchant, "allow")
	s.Report("member-2", badMerchant)
	stopped := s.pay("T-2", badMerchant, "step_up")
	approver := s.openDesk(t)
	task := approver.find(approver.waitForText("inbox?all=no", "Look-back"), `inbox/[^"?]+`)
	proposal := approver.find(approver.get(200, "proposals"), `proposals/\w+`)
	return approver.console, approver.webClient, approver.formsOfPages(task, "trail", proposal, stopped+"/release")
}

// formsOfTheHubsComplaint has a hub without a sealing key, and a decision that an auditor must countersign.
func formsOfTheHubsComplaint(t *testing.T) (*console.Console, *webClient, []filledForm) {
	node, _ := nodeWithHubComplaint(t)
	statement, _, err := client.Seal(client.ComplaintContent{Text: "Not me."}, node.sealingKeys, node.institutions[1].Reporter)
	if err != nil {
		t.Fatal(err)
	}
	complaint := node.complaints[0]
	complaint.Steps = []*apiv1.ComplaintStep{{Words: statement.Data}}
	c := startConsole(t, node)
	web := openLink(t, c, "")
	forms := web.formsOfPages("complaints/" + complaint.Id)
	confirmation := web.postWithDocument(200, "complaints/papers", "", "", "do", "answer", "id", complaint.Id, "act", "uphold")
	return c, web, append(forms, web.formsOfResponse(confirmation)...)
}

// formsOfNewcomers has an institution in the sandbox, and a user who has not yet given a name.
func formsOfNewcomers(t *testing.T) (*console.Console, *webClient, []filledForm) {
	c := startLargeNetworkConsole(t, "hub", func(node *fakeNode) {
		node.inbox = []*apiv1.InboxEntry{{Id: "e-1", What: "payments_passed", State: "new"}}
	})
	web := openLink(t, c, "")
	forms := web.formsOfPages("institutions/" + bankReporterID(4).String())
	return c, web, append(forms, web.formsOfResponse(web.post(200, "inbox/e-1", "state", "taken"))...)
}

// filledForm is a form in which every field was changed.
type filledForm struct {
	page, method, action string
	isMultipart          bool
	fields               []string // the names of those that the user can change
	values               url.Values
	fileField            string
}

const chosenFile = "chosen.txt"

func attributeOf(n *html.Node, name string) (value string, exists bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

func attribute(n *html.Node, name string) string {
	value, _ := attributeOf(n, name)
	return value
}

func elements(root *html.Node, names ...string) (found []*html.Node) {
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && slices.Contains(names, n.Data) {
			found = append(found, n)
		}
	}
	return found
}

func textOf(root *html.Node) (text string) {
	for n := range root.Descendants() {
		if n.Type == html.TextNode {
			text += n.Data
		}
	}
	return text
}

func controlsOf(document, form *html.Node) []*html.Node {
	return slices.DeleteFunc(elements(document, "input", "select", "textarea", "button"), func(n *html.Node) bool {
		if owner := attribute(n, "form"); owner != "" {
			return owner != attribute(form, "id")
		}
		return !slices.Contains(slices.Collect(n.Ancestors()), form)
	})
}

// open returns the main part of the page that a request leads to.
func (web *webClient) open(method, address, contentType string, body io.Reader) (status int, main *html.Node) {
	web.t.Helper()
	request, _ := http.NewRequestWithContext(web.t.Context(), method, web.baseURL+address, body)
	request.Header.Set("Content-Type", contentType)
	response, err := web.client.Do(request)
	if err != nil {
		web.t.Fatal(err)
	}
	defer response.Body.Close()
	document, err := html.Parse(response.Body)
	if err != nil {
		web.t.Fatal(err)
	}
	return response.StatusCode, append(elements(document, "main"), document)[0]
}

var sampleValue = regexp.MustCompile(`=[^&]*\d[^&]*|\d+`)

// collectForms returns the forms with input on some pages, and on all that they link to.
func (web *webClient) collectForms(pages []string) (forms []filledForm) {
	root := web.root()
	seen := map[string]bool{}
	isNew := func(key string) bool {
		key = sampleValue.ReplaceAllString(key, "")
		defer func() { seen[key] = true }()
		return !seen[key]
	}
	for i := 0; i < len(pages); i++ {
		if !isNew(pages[i]) {
			continue
		}
		_, main := web.open(http.MethodGet, pages[i], "", nil)
		for _, link := range elements(main, "a") {
			address, _, _ := strings.Cut(attribute(link, "href"), "#")
			if page, isOwn := strings.CutPrefix(address, root); isOwn && !regexp.MustCompile(`theme=|\.csv|\.xlsx`).MatchString(page) {
				pages = append(pages, page)
			}
		}
		for _, form := range web.fillForms(main) {
			if form.page = pages[i]; isNew(fmt.Sprint(form.method, form.action, form.fields)) {
				forms = append(forms, form)
			}
		}
	}
	return forms
}

func (web *webClient) root() string {
	return web.baseURL[strings.LastIndexByte(strings.TrimSuffix(web.baseURL, "/"), '/'):]
}

// formsOfPages is like collectForms, but follows no links.
func (web *webClient) formsOfPages(pages ...string) (forms []filledForm) {
	for _, page := range pages {
		_, main := web.open(http.MethodGet, page, "", nil)
		for _, form := range web.fillForms(main) {
			form.page = page
			forms = append(forms, form)
		}
	}
	return forms
}

// formsOfResponse returns the forms of a page that only another form leads to.
func (web *webClient) formsOfResponse(page string) []filledForm {
	document, err := html.Parse(strings.NewReader(page))
	if err != nil {
		web.t.Fatal(err)
	}
	return web.fillForms(elements(document, "main")[0])[:1]
}

// fillForms returns the forms with input, once for each address that their buttons send them to.
func (web *webClient) fillForms(main *html.Node) (forms []filledForm) {
	for _, element := range elements(main, "form") {
		form, actions := fillForm(main, element), []string{attribute(element, "action")}
		for _, control := range controlsOf(main, element) {
			if action := attribute(control, "formaction"); action != "" {
				actions = append(actions, action)
			}
		}
		for _, action := range actions {
			if form.action = strings.TrimPrefix(action, web.root()); len(form.fields) > 0 {
				forms = append(forms, form)
			}
		}
	}
	return forms
}

func fillForm(document, element *html.Node) filledForm {
	form := filledForm{method: http.MethodGet, isMultipart: attribute(element, "enctype") != "", values: url.Values{}}
	if attribute(element, "method") == "post" {
		form.method = http.MethodPost
	}
	isPressed := false
	for i, n := range controlsOf(document, element) {
		name, kind := attribute(n, "name"), attribute(n, "type")
		switch {
		case n.Data == "button" && (isPressed || name == ""):
			isPressed = isPressed || len(n.Attr) == 0 || attribute(n, "class") != ""
			continue
		case name == "":
			continue
		case n.Data == "button", kind == "hidden":
			isPressed = isPressed || n.Data == "button"
			form.values.Add(name, attribute(n, "value"))
			continue
		case kind == "file":
			form.fileField = name
		case kind == "radio":
			form.values.Set(name, attribute(n, "value"))
		case kind == "checkbox":
			form.values.Add(name, attribute(n, "value"))
		case n.Data == "select":
			options := elements(n, "option")
			form.values.Add(name, attribute(options[len(options)-1], "value"))
		case n.Data == "textarea":
			form.values.Add(name, "nonsense <&>\r\nin two lines")
		case kind == "date":
			form.values.Add(name, "2001-02-03")
		default:
			form.values.Add(name, fmt.Sprintf(`nonsense "<%d>`, i))
		}
		form.fields = append(form.fields, name)
	}
	return form
}

func (form filledForm) submit(web *webClient) (status int, main *html.Node) {
	if form.page != "" {
		web.open(http.MethodGet, form.page, "", nil)
	}
	if form.method == http.MethodGet {
		path, _, _ := strings.Cut(form.action, "?")
		return web.open(form.method, path+"?"+form.values.Encode(), "", nil)
	}
	if !form.isMultipart {
		return web.open(form.method, form.action, "application/x-www-form-urlencoded", strings.NewReader(form.values.Encode()))
	}
	var body bytes.Buffer
	parts := multipart.NewWriter(&body)
	for name, values := range form.values {
		for _, value := range values {
			_ = parts.WriteField(name, value)
		}
	}
	if form.fileField != "" {
		file, _ := parts.CreateFormFile(form.fileField, chosenFile)
		_, _ = io.WriteString(file, "nonsense in a file")
	}
	_ = parts.Close()
	return web.open(form.method, form.action, parts.FormDataContentType(), &body)
}

// shownValues returns what the controls of a page would send.
func shownValues(main *html.Node) url.Values {
	values := url.Values{}
	for _, n := range elements(main, "input", "textarea", "option") {
		_, isChecked := attributeOf(n, "checked")
		_, isSelected := attributeOf(n, "selected")
		switch kind := attribute(n, "type"); {
		case n.Data == "textarea":
			values.Add(attribute(n, "name"), strings.ReplaceAll(textOf(n), "\n", "\r\n"))
		case n.Data == "option" && isSelected:
			values.Add(attribute(n.Parent, "name")+attribute(n.Parent.Parent, "name"), attribute(n, "value"))
		case n.Data == "input" && (isChecked || kind != "checkbox" && kind != "radio"):
			values.Add(attribute(n, "name"), attribute(n, "value"))
		}
	}
	return values
}

// rawName matches the name of a field or a refusal code before a colon, a field's path, or a flag.
var rawName = regexp.MustCompile(`(?m)^[a-z][a-z0-9_.]*(: |：)|\b[a-z]+_[a-z_]+(: |：|\)|）)|\w\[\d+\]|\s--[a-z]|minor units`)

// wantKept submits the form. A handler that runs may also accept it.
func (form filledForm) wantKept(t *testing.T, web *webClient, language, refusedField string) {
	t.Helper()
	status, main := form.submit(web)
	if status == http.StatusOK && (refusedField == "" || form.action == "complaints/papers") {
		return
	}
	name := fmt.Sprintf("%s %s on %s, with %q refused", form.method, form.action, form.page, refusedField)
	var faults []string
	for _, n := range elements(main, "p", "small") {
		if attribute(n, "class") == "fault" || attribute(n.Parent, "role") == "alert" {
			faults = append(faults, textOf(n))
		}
	}
	text := strings.Join(faults, "\n")
	isChinese := strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
	if text == "" || rawName.MatchString(text) || language == "zh-CN" && !isChinese {
		t.Errorf("%s: the error is %q", name, text)
	}
	shown := shownValues(main)
	isFileInEditor := slices.Contains(shown["source"], "nonsense in a file")
	for _, field := range form.fields {
		for _, value := range form.values[field] {
			if !slices.Contains(shown[field], value) && !isFileInEditor {
				t.Errorf("%s: %s shows %q, want %q", name, field, shown[field], value)
			}
		}
	}
	if form.fileField != "" && !strings.Contains(textOf(main), chosenFile) && !isFileInEditor {
		t.Errorf("%s: the file is lost", name)
	}
	isMarked := slices.ContainsFunc(elements(main, "input", "select", "textarea"), func(n *html.Node) bool {
		return attribute(n, "name") == refusedField && attribute(n, "aria-invalid") == "true"
	})
	if strings.Contains(text, "wrong") && refusedField != "" && !isMarked {
		t.Errorf("%s: the error is not beside its field", name)
	}
}
