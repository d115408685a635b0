package console

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// permitNode is the part of the node API for permits. A permit allows an acquirer to offer a
// payment product.
type permitNode interface {
	Permits(ctx context.Context, product, acquirer string) (*apiv1.ListPermitsResponse, error)
	AskPermit(ctx context.Context, product, acquirer string) (node string, err error)
	// AskedPermits returns the pending permit requests made by this institution.
	AskedPermits(ctx context.Context) ([]client.WaitingPermit, error)
	// WaitingPermits returns the pending requests of all institutions. Only the hub may call it.
	WaitingPermits(ctx context.Context, drop ...string) ([]client.WaitingPermit, error)
	// DropAnswered removes the pending requests that the changes resolve.
	DropAnswered(ctx context.Context, changes []risk.PermitChange) error
}

// permitsView is the page that shows which acquirer may use which product. It also lists the
// requests for permits that the hub has not answered yet.
type permitsView struct {
	IsHub         bool
	CanRequest    bool   // the user may request a product from the hub
	OwnCode       string // this institution's code, if the list is filtered by it
	ShowsAll      bool   // the user asked to see all acquirers
	Pending       []waitingPermit
	PendingError  *errorView // set if Pending could not be read
	Products      []productPermits
	RequestForm   []field // fields for a product and an acquirer
	ReceivingNode string  // name of the node that accepted the user's request
	Error         *errorView
}

type waitingPermit struct {
	client.WaitingPermit
	Title string // title of the product
	Error *errorView
}

type productPermits struct {
	ID, Title string
	Rows      []permitRow
}

type permitRow struct {
	*apiv1.Permit
	AcquirerText string // the acquirer's code and aliases
	StateText    string // the state, in words
	NextStep     string // what the acquirer can do after a refusal
	IsGranted    bool
}

func (c *Console) permitsPage(pc *pageContext) error { return c.showPermits(pc, pc.URL.Query(), nil) }

func (c *Console) showPermits(pc *pageContext, values url.Values, formErr error) error {
	role := c.node.Profile().Role()
	page := &permitsView{IsHub: role == roleHub, CanRequest: role != roleHub && role != roleAuditor, ReceivingNode: values.Get("asked"), Error: pc.explainError(formErr)}
	if ownCode := c.ownInstitutionCode(pc); ownCode != "" {
		if page.ShowsAll = values.Get("all") != ""; !page.ShowsAll {
			page.OwnCode = ownCode
		}
	}
	response, err := c.node.Permits(pc.Context(), "", page.OwnCode)
	if err != nil {
		return err
	}
	titles, products := map[string]string{}, field{Name: "product", Label: "Product"}
	for _, p := range response.Products {
		title := p.Name
		if pc.chinese {
			title = p.NameZh
		}
		titles[p.Id] = title
		products.Options = append(products.Options, option{p.Id, title})
		page.Products = append(page.Products, productPermits{ID: p.Id, Title: title, Rows: pc.permitRows(response.Permits, p.Id)})
	}
	page.RequestForm = []field{products, {Name: "acquirer", Label: "Acquirer's code", Value: page.OwnCode, Example: "0102"}}
	if page.IsHub || page.CanRequest {
		readRequests := c.node.AskedPermits
		if page.IsHub {
			readRequests = func(ctx context.Context) ([]client.WaitingPermit, error) { return c.node.WaitingPermits(ctx) }
		}
		requests, err := readRequests(pc.Context())
		page.PendingError = pc.explainError(err)
		for _, request := range requests {
			page.Pending = append(page.Pending, waitingPermit{request, titles[request.Product], pc.explainError(request.Err)})
		}
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "permits.html", "Products", "permits", page)
}

// ownInstitutionCode returns a member's institution code, or "" if the member is not in the code
// directory.
func (c *Console) ownInstitutionCode(pc *pageContext) string {
	profile := c.node.Profile()
	if role := profile.Role(); role == roleHub || role == roleAuditor || profile.Institution == "" {
		return ""
	}
	directory, err := c.node.InstitutionCodes(pc.Context())
	if err != nil {
		return ""
	}
	code, _ := client.FindAcquirer(directory, profile.Institution) // without a code, the page shows all acquirers
	return code
}

func (pc *pageContext) permitRows(permits []*apiv1.Permit, product string) (rows []permitRow) {
	for _, permit := range permits {
		if permit.Product != product {
			continue
		}
		row := permitRow{Permit: permit, AcquirerText: strings.Join(append([]string{permit.Acquirer}, permit.Names...), " = "), IsGranted: permit.State == risk.PermitGranted.String(), NextStep: permit.WayOut}
		if pc.chinese {
			row.NextStep = permit.WayOutZh
		}
		switch day := formatLastDay(permit.UntilMs); permit.State {
		case risk.PermitGranted.String():
			row.StateText = pc.translate("open until %s", day)
			if permit.Reason != "" {
				row.StateText = pc.translate("open until %s, and not extended", day)
			}
		case risk.PermitExpired.String():
			row.StateText = pc.translate("was open until %s", day)
		case risk.PermitRevoked.String():
			row.StateText = pc.translate("taken away")
		default:
			row.StateText = pc.translate("refused")
		}
		rows = append(rows, row)
	}
	return rows
}

// formatLastDay is like [client.LastDay], but returns "" for zero.
func formatLastDay(until int64) string {
	if until == 0 {
		return ""
	}
	return client.LastDay(until)
}

func (c *Console) permitsCSV(pc *pageContext) error {
	response, err := c.node.Permits(pc.Context(), "", "")
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Product"), pc.translate("Acquirer"), pc.translate("State"), pc.translate("Last day"), pc.translate("What the acquirer has to do")}}
	for _, p := range response.Products {
		for _, row := range pc.permitRows(response.Permits, p.Id) {
			table = append(table, []string{p.Id, row.AcquirerText, row.StateText, formatLastDay(row.UntilMs), row.NextStep})
		}
	}
	return pc.sendCSV("permits", table)
}

// requestPermit forwards a member's request for a product to the hub.
func (c *Console) requestPermit(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	nodeName := ""
	code, err := c.parseAcquirer(pc, pc.PostForm)
	if err == nil {
		nodeName, err = c.node.AskPermit(pc.Context(), pc.PostForm.Get("product"), code)
	}
	if err != nil {
		return c.showPermits(pc, pc.PostForm, err)
	}
	return pc.redirect(pageURL("permits", url.Values{"asked": {nodeName}}))
}

// warnAboutRemainingPermits returns a warning if an institution would keep product permits after
// its suspension.
func (c *Console) warnAboutRemainingPermits(pc *pageContext, reporter string) ([]string, error) {
	institution, _ := c.findOpening(pc, reporter) // on error, the name is empty and no code is found
	code, products, err := client.PermittedProducts(pc.Context(), c.node, institution.Name)
	switch {
	case err != nil || len(products) == 0:
		return nil, err
	case code == "":
		return []string{pc.translate("The directory of institution codes has no code for this institution, so its products cannot be shown here. If any are open to it, take them away on the Products page.")}, nil
	}
	return []string{pc.translate("The institution (code %s) can still use these products until you take them away on the Products page: %s", code, strings.Join(products, ", "))}, nil
}

func (c *Console) changePermitPage(pc *pageContext) error {
	cmd, err := c.buildPermitCommand(pc, pc.URL.Query())
	if err != nil {
		return c.showPermits(pc, url.Values{}, err)
	}
	return pc.showHubCommand(cmd)
}

func (c *Console) changePermit(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	cmd, err := c.buildPermitCommand(pc, pc.PostForm)
	if err != nil {
		return c.showPermits(pc, url.Values{}, err)
	}
	return c.signHubCommand(pc, cmd)
}

// buildPermitCommand builds the hub's decision on one acquirer and product. The command's params
// stay nil until the form supplies the required last day or reason.
func (c *Console) buildPermitCommand(pc *pageContext, values url.Values) (*hubCommand, error) {
	change := risk.PermitChange{Product: values.Get("product")}
	var err error
	if change.Act, err = risk.ParsePermitAct(values.Get("act")); err != nil || change.Act == risk.AskPermit {
		return nil, errPageNotFound
	}
	if change.Acquirer, err = c.parseAcquirer(pc, values); err != nil {
		return nil, err
	}
	response, err := c.node.Permits(pc.Context(), change.Product, change.Acquirer)
	if err != nil {
		return nil, err
	}
	currentExpiry := int64(0) // expiry of the current permit, or 0
	for _, permit := range response.Permits {
		if permit.Product == change.Product && permit.Acquirer == change.Acquirer && permit.State == risk.PermitGranted.String() {
			currentExpiry = permit.UntilMs
		}
	}
	cmd := &hubCommand{Title: pc.permitTitle(change.Act, currentExpiry != 0), formURL: "permits/change", resultURL: "permits",
		hiddenFields: []field{{Name: "product", Value: change.Product}, {Name: "acquirer", Value: change.Acquirer}, {Name: "act", Value: change.Act.String()}}}
	var input field
	if change.Act == risk.GrantPermit {
		input = pc.lastDayField(cmd, &change, values.Get("until"), currentExpiry)
	} else {
		input = pc.permitReasonField(cmd, &change, values.Get("reason"))
	}
	cmd.editableFields, cmd.hiddenFields = []field{input}, append(cmd.hiddenFields, field{Name: input.Name, Value: input.Value})
	if change.Until == 0 && change.Reason == 0 {
		return cmd, nil
	}
	changes := []risk.PermitChange{change}
	cmd.params = &risk.Permits{Changes: changes}
	cmd.afterSend = func(ctx context.Context) error { return c.node.DropAnswered(ctx, changes) }
	return cmd, nil
}

func (l locale) permitTitle(act risk.PermitAct, isGranted bool) string {
	switch {
	case act == risk.RefusePermit:
		return l.translate("Refuse a product")
	case act == risk.RevokePermit:
		return l.translate("Take a product away")
	case isGranted:
		return l.translate("Change the last day")
	}
	return l.translate("Open a product")
}

// parseAcquirer returns the code of the acquirer entered in a form.
func (c *Console) parseAcquirer(pc *pageContext, values url.Values) (string, error) {
	directory, err := c.node.InstitutionCodes(pc.Context())
	if err != nil {
		return "", err
	}
	name := strings.TrimSpace(values.Get("acquirer"))
	code, err := client.FindAcquirer(directory, name)
	switch {
	case name == "":
		return "", newPageError("acquirer: is missing; give its code, such as 0102")
	case err != nil:
		return "", newPageError("acquirer: no institution has the code or name %q for its merchants; the hub enters it with the command `risknet institution code add`", name)
	}
	return code, nil
}

// lastDayField returns the form field for a permit's expiry date. If the date is valid, it also sets
// change.Until. For an existing permit, the field defaults to the current expiry date, so that the
// permit is not shortened by accident.
func (pc *pageContext) lastDayField(cmd *hubCommand, change *risk.PermitChange, text string, currentExpiry int64) field {
	input := field{Name: "until", Label: "Last day", Type: "date", Value: text}
	switch {
	case text == "" && currentExpiry != 0:
		input.Value = time.UnixMilli(currentExpiry - 1).Format(time.DateOnly)
		return input
	case text == "":
		input.Value = pc.now().AddDate(1, 0, 0).Format(time.DateOnly)
	}
	until, err := client.ParseUntil(input.Value)
	now := pc.now().UnixMilli()
	switch {
	case err != nil || until <= now || until > now+risk.MaxPermitMillis:
		cmd.err = newPageError("until: must be a future day, within three years; write it as 2027-12-31")
		return input
	case until == currentExpiry:
		cmd.err = newPageError("until: %s is the last day already; choose another one", input.Value)
		return input
	case until < currentExpiry:
		cmd.extraWarnings = append(cmd.extraWarnings, pc.translate("This shortens the permission, which currently lasts until %s.", formatLastDay(currentExpiry)))
	}
	change.Until = until
	return input
}

// permitReasonField returns the form field for the reason of a refusal or revocation, and sets
// change.Reason. The field has no default. The user must choose the reason deliberately, because it
// is shown to the acquirer and recorded in the ledger.
func (pc *pageContext) permitReasonField(cmd *hubCommand, change *risk.PermitChange, text string) field {
	input := field{Name: "reason", Label: "What the acquirer has to do", Value: text, Options: []option{{"", pc.translate("Choose one")}}}
	for _, reason := range risk.PermitReasons() {
		english, chinese := reason.NextStep()
		input.Options = append(input.Options, option{reason.String(), pc.localize(english, chinese)})
	}
	reason, err := risk.ParsePermitReason(text)
	if err == nil {
		change.Reason = reason
	} else if text != "" || pc.Method == http.MethodPost {
		cmd.err = newPageError("reason: choose what the acquirer has to do")
	}
	return input
}
