package institutions

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// permitsView is the page that shows which acquirer may use which product. It also lists the
// requests for permits that the hub has not answered yet.
type permitsView struct {
	IsHub         bool
	CanRequest    bool   // the user may request a product from the hub
	OwnCode       string // this institution's code, if the list is filtered by it
	ShowsAll      bool   // the user asked to see all acquirers
	Pending       []waitingPermit
	PendingError  *web.ErrorView // set if Pending could not be read
	Products      []productPermits
	RequestForm   []web.Field // fields for a product and an acquirer
	ReceivingNode string      // name of the node that accepted the user's request
	Error         *web.ErrorView
}

type waitingPermit struct {
	client.WaitingPermit
	Title string // title of the product
	Error *web.ErrorView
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

func (h *Handlers) permitsPage(pc *web.Page) error { return h.showPermits(pc, nil) }

func (h *Handlers) showPermits(pc *web.Page, formErr error) error {
	values := pc.Input()
	role := h.Node.Profile().Role()
	page := &permitsView{
		IsHub:         role == web.RoleHub,
		CanRequest:    role != web.RoleHub && role != web.RoleAuditor,
		ReceivingNode: values.Get("asked"),
		Error:         pc.ExplainError(formErr),
	}
	page.OwnCode, page.ShowsAll = h.selectedAcquirer(pc)
	response, err := h.Node.Permits(pc.Context(), "", page.OwnCode)
	if err != nil {
		return err
	}
	titles := map[string]string{}
	products := web.Field{Name: "product", Label: "Product"}
	for _, p := range response.Products {
		title := p.Name
		if pc.Chinese {
			title = p.NameZh
		}
		titles[p.Id] = title
		products.Options = append(products.Options, web.Option{Value: p.Id, Text: title})
		page.Products = append(page.Products, productPermits{
			ID:    p.Id,
			Title: title,
			Rows:  permitRows(pc, response.Permits, p.Id),
		})
	}
	page.RequestForm = []web.Field{
		products,
		{Name: "acquirer", Label: "Acquirer's code", Value: page.OwnCode, Example: "0102"},
	}
	if page.IsHub || page.CanRequest {
		readRequests := h.Node.AskedPermits
		if page.IsHub {
			readRequests = func(ctx context.Context) ([]client.WaitingPermit, error) { return h.Node.WaitingPermits(ctx) }
		}
		requests, err := readRequests(pc.Context())
		page.PendingError = pc.ExplainError(err)
		for _, request := range requests {
			page.Pending = append(page.Pending, waitingPermit{request, titles[request.Product], pc.ExplainError(request.Err)})
		}
	}
	return pc.Render(web.StatusOf(formErr), "permits.html", "Products", "permits", page)
}

// selectedAcquirer returns the acquirer whose permits are listed, or "" for all. showsAll is set if a member chose all.
func (h *Handlers) selectedAcquirer(pc *web.Page) (code string, showsAll bool) {
	code = h.ownInstitutionCode(pc)
	if code != "" && pc.Input().Get("all") != "" {
		return "", true
	}
	return code, false
}

// ownInstitutionCode returns a member's institution code, or "" if the member is not in the code
// directory.
func (h *Handlers) ownInstitutionCode(pc *web.Page) string {
	profile := h.Node.Profile()
	if role := profile.Role(); role == web.RoleHub || role == web.RoleAuditor || profile.Institution == "" {
		return ""
	}
	directory, err := h.Node.InstitutionCodes(pc.Context())
	if err != nil {
		return ""
	}
	code, _ := client.FindAcquirer(directory, profile.Institution) // without a code, the page shows all acquirers
	return code
}

func permitRows(pc *web.Page, permits []*apiv1.Permit, product string) (rows []permitRow) {
	for _, permit := range permits {
		if permit.Product != product {
			continue
		}
		row := permitRow{
			Permit:       permit,
			AcquirerText: strings.Join(append([]string{permit.Acquirer}, permit.Names...), " = "),
			IsGranted:    permit.State == risk.PermitGranted.String(),
			NextStep:     permit.WayOut,
		}
		if pc.Chinese {
			row.NextStep = permit.WayOutZh
		}
		switch day := formatLastDay(permit.UntilMs); permit.State {
		case risk.PermitGranted.String():
			row.StateText = pc.Translate("enabled until %s", day)
			if permit.Reason != "" {
				row.StateText = pc.Translate("enabled until %s, with no extension", day)
			}
		case risk.PermitExpired.String():
			row.StateText = pc.Translate("expired on %s", day)
		case risk.PermitRevoked.String():
			row.StateText = pc.Translate("access revoked")
		default:
			row.StateText = pc.Translate("refused")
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

func (h *Handlers) permitsCSV(pc *web.Page) error {
	acquirer, _ := h.selectedAcquirer(pc)
	response, err := h.Node.Permits(pc.Context(), "", acquirer)
	if err != nil {
		return err
	}
	var rows []permitRow
	for _, p := range response.Products {
		rows = append(rows, permitRows(pc, response.Permits, p.Id)...)
	}
	table := web.NewTable(pc, "permits", rows)
	table.AddColumn("Product", func(row permitRow) string { return row.Product })
	table.AddColumn("Acquirer", func(row permitRow) string { return row.AcquirerText })
	table.AddColumn("State", func(row permitRow) string { return row.StateText })
	table.AddColumn("Last day", func(row permitRow) string { return formatLastDay(row.UntilMs) })
	table.AddColumn("What the acquirer has to do", func(row permitRow) string { return row.NextStep })
	return table.SendCSV("permits")
}

// requestPermit forwards a member's request for a product to the hub.
func (h *Handlers) requestPermit(pc *web.Page) error {
	nodeName := ""
	code, err := h.parseAcquirer(pc, pc.PostForm)
	if err == nil {
		nodeName, err = h.Node.AskPermit(pc.Context(), pc.PostForm.Get("product"), code)
	}
	if err != nil {
		return err
	}
	return pc.Redirect(web.URL("permits", url.Values{"asked": {nodeName}}))
}

func (h *Handlers) planPermitRequest(pc *web.Page) (*web.Plan, error) {
	code, err := h.parseAcquirer(pc, pc.PostForm)
	if err != nil {
		return nil, err
	}
	known, err := h.Node.Permits(pc.Context(), "", "")
	if err != nil {
		return nil, err
	}
	product := pc.PostForm.Get("product")
	if !slices.ContainsFunc(known.Products, func(p *apiv1.Product) bool { return p.Id == product }) {
		return nil, web.Errorf("product: not found in this network; select one from the list")
	}
	plan := &web.Plan{Fields: []string{"product", "acquirer"}}
	plan.Add(pc.Translate("Product"), product)
	plan.Add(pc.Translate("Acquirer's code"), code)
	return plan, nil
}

// warnAboutRemainingPermits returns a warning if an institution would keep product permits after
// its suspension or exit.
func (h *Handlers) warnAboutRemainingPermits(pc *web.Page, reporter string) ([]string, error) {
	institution, _ := h.candidate(reporter).Opening() // on error, the name is empty and no code is found
	code, products, err := client.PermittedProducts(pc.Context(), h.Node, institution.Name)
	switch {
	case err != nil || len(products) == 0:
		return nil, err
	case code == "":
		return []string{pc.Translate("This institution has no code in the institution code directory, so its products cannot be shown here. If any are enabled for it, revoke them on the Products page.")}, nil
	}
	return []string{
		pc.Translate("The institution (code %s) can still use these products until you revoke them on the Products page: %s", code, strings.Join(products, ", ")),
	}, nil
}

// buildPermitCommand builds the hub's decision on one acquirer and product. The command's params
// stay nil until the form supplies the required last day or reason.
func (h *Handlers) buildPermitCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	change := risk.PermitChange{Product: values.Get("product")}
	var err error
	if change.Act, err = risk.ParsePermitAct(values.Get("act")); err != nil || change.Act == risk.AskPermit {
		return nil, web.ErrPageNotFound
	}
	if change.Acquirer, err = h.parseAcquirer(pc, values); err != nil {
		return nil, err
	}
	current, err := usecase.GrantedPermit(pc.Context(), h.Node, change.Product, change.Acquirer)
	if err != nil {
		return nil, err
	}
	currentExpiry := current.GetUntilMs()
	cmd := &signing.Command{
		Title:     permitTitle(pc.Locale, change.Act, currentExpiry != 0),
		FormURL:   "permits/change",
		ResultURL: "permits",
		HiddenFields: []web.Field{
			{Name: "product", Value: change.Product},
			{Name: "acquirer", Value: change.Acquirer},
			{Name: "act", Value: change.Act.String()},
		},
	}
	var input web.Field
	if change.Act == risk.GrantPermit {
		input = lastDayField(pc, cmd, &change, values.Get("until"), currentExpiry)
	} else {
		input = permitReasonField(pc, cmd, &change, values.Get("reason"))
	}
	cmd.EditableFields = []web.Field{input}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: input.Name, Value: input.Value})
	if change.Until == 0 && change.Reason == 0 {
		return cmd, nil
	}
	plan, err := usecase.DecidePermits{Changes: []risk.PermitChange{change}, Now: pc.Now()}.Plan(pc.Context(), h.Node)
	if err != nil {
		cmd.Err = err
		return cmd, nil
	}
	cmd.Params, cmd.ExtraWarnings = plan.Params, pc.WarningLines(plan.Warnings)
	cmd.Apply = func(ctx context.Context, author *client.Author) (*apiv1.Receipt, error) {
		receipt, _, err := plan.Apply(ctx, author) // the next page shows the requests that still wait
		return receipt, err
	}
	return cmd, nil
}

func permitTitle(l web.Locale, act risk.PermitAct, isGranted bool) string {
	switch {
	case act == risk.RefusePermit:
		return l.Translate("Decline a product request")
	case act == risk.RevokePermit:
		return l.Translate("Revoke a product")
	case isGranted:
		return l.Translate("Change the expiry date")
	}
	return l.Translate("Enable a product")
}

// parseAcquirer returns the code of the acquirer entered in a form.
func (h *Handlers) parseAcquirer(pc *web.Page, values url.Values) (string, error) {
	directory, err := h.Node.InstitutionCodes(pc.Context())
	if err != nil {
		return "", err
	}
	name := strings.TrimSpace(values.Get("acquirer"))
	code, err := client.FindAcquirer(directory, name)
	switch {
	case name == "":
		return "", web.Errorf("acquirer: required; enter its code, such as 0102")
	case err != nil:
		return "", web.Errorf("acquirer: no institution uses the code or name %q for its merchants; the hub can add it with `risknet institution code add`", name)
	}
	return code, nil
}

// lastDayField returns the form field for a permit's expiry date. If the date is valid, it also sets
// change.Until. For an existing permit, the field defaults to the current expiry date, so that the
// permit is not shortened by accident.
func lastDayField(pc *web.Page, cmd *signing.Command, change *risk.PermitChange, text string, currentExpiry int64) web.Field {
	input := web.Field{Name: "until", Label: "Last day", Type: "date", Value: text}
	switch {
	case text == "" && currentExpiry != 0:
		input.Value = time.UnixMilli(currentExpiry - 1).Format(time.DateOnly)
		return input
	case text == "":
		input.Value = pc.Now().AddDate(1, 0, 0).Format(time.DateOnly)
	}
	until, err := client.ParseUntil(input.Value)
	if err != nil {
		cmd.Err = web.Errorf("until: must be a future date within three years; use the format 2027-12-31")
		return input
	}
	change.Until = until
	return input
}

// permitReasonField returns the form field for the reason of a refusal or revocation, and sets
// change.Reason. The field has no default. The user must choose the reason deliberately, because it
// is shown to the acquirer and recorded in the ledger.
func permitReasonField(pc *web.Page, cmd *signing.Command, change *risk.PermitChange, text string) web.Field {
	input := web.Field{
		Name:    "reason",
		Label:   "What the acquirer has to do",
		Value:   text,
		Options: []web.Option{{Value: "", Text: pc.Translate("Select one")}},
	}
	for _, reason := range risk.PermitReasons() {
		english, chinese := reason.NextStep()
		input.Options = append(input.Options, web.Option{Value: reason.String(), Text: pc.Localize(english, chinese)})
	}
	reason, err := risk.ParsePermitReason(text)
	if err == nil {
		change.Reason = reason
	} else if text != "" || pc.Method == http.MethodPost {
		cmd.Err = web.Errorf("reason: select what the acquirer has to do")
	}
	return input
}
