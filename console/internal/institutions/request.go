package institutions

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/joining"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// The page reads the file that an institution has sent, and approves it once the CA has signed it.

func requestForm(l web.Locale) []web.Field {
	votes := []web.Option{{Text: l.Translate("no")}, {Value: "yes", Text: l.Translate("yes")}}
	return []web.Field{
		{Name: "fingerprint", Label: "The 32 digits that the sender read to you"},
		{Name: "vetted", Label: "How the new institution was vetted"},
		{Name: "voter", Label: "Make the new node a voter", Options: votes},
	}
}

type requestView struct {
	Form     []web.Field
	Unsigned *web.Plan // the contents of a request that the CA has not signed
	HasNode  bool
	Answer   *answeredRequest
	Number   string // of Answer
	Error    *web.ErrorView
}

type answeredRequest struct {
	joining.Answer
	Institution string
	CopyErr     error
}

func (h *Handlers) requestPage(pc *web.Page) error { return h.showRequest(pc, nil) }

func (h *Handlers) showRequest(pc *web.Page, formErr error) error {
	return renderRequest(pc, requestView{Form: pc.Filled(requestForm(pc.Locale)...)}, formErr)
}

func renderRequest(pc *web.Page, page requestView, formErr error) error {
	page.Error = pc.ExplainError(formErr)
	return pc.Render(web.StatusOf(formErr), "request.html", "Institution request", "", page)
}

func submittedRequest(pc *web.Page) (*joining.Request, error) {
	if len(pc.File.Content) == 0 {
		return nil, web.ErrNoFile
	}
	request, err := joining.ParseRequest(pc.File.Content)
	if err != nil {
		return nil, problem.InField("file", err)
	}
	return request, request.Fingerprint().Verify(pc.PostForm.Get("fingerprint"))
}

var requestKinds = map[joining.Kind]web.Phrase{
	joining.NewInstitution: web.Phrase("Network membership"),
	joining.NewNode:        web.Phrase("Additional node"),
	joining.NewProgram:     web.Phrase("Certificate for a desk or program"),
	joining.Renewal:        web.Phrase("One-year certificate renewal"),
}

func describeRequest(pc *web.Page, r *joining.Request) *web.Plan {
	plan := &web.Plan{}
	plan.Add(pc.Translate("Stated name"), r.Institution)
	plan.Add(pc.Translate("Request type"), pc.JoinWords(pc.Translate(string(requestKinds[r.Kind])), r.Program))
	plan.Add(pc.Translate("Addresses"), pc.JoinWords(append([]string{r.Raft, r.API, r.HTTP}, r.Hosts...)...))
	for _, certificate := range r.Certificates {
		grant := joining.GrantOf(certificate)
		plan.Add(pc.Translate("Certificate to be issued"), strings.Join(append([]string{grant.String()}, grant.Hosts...), " "))
	}
	return plan
}

func (h *Handlers) planApproval(pc *web.Page, request *joining.Request) (*usecase.ApprovalPlan, error) {
	node, err := h.Client()
	if err != nil {
		return nil, err
	}
	approval := usecase.ApproveAdmission{
		Request:   request,
		NamesFile: h.InstitutionNamesPath,
		Vetted:    pc.PostForm.Get("vetted"),
		IsVoter:   pc.PostForm.Get("voter") == "yes",
	}
	return approval.Plan(pc.Context(), node)
}

func (h *Handlers) previewRequest(pc *web.Page) error {
	request, err := submittedRequest(pc)
	if err != nil {
		return err
	}
	plan := describeRequest(pc, request)
	if len(request.Certificates) == 0 {
		return renderRequest(pc, requestView{Unsigned: plan, HasNode: request.Kind.HasNode()}, nil)
	}
	approval, err := h.planApproval(pc, request)
	if err != nil {
		return err
	}
	plan.Add(pc.Translate("How the new institution was vetted"), approval.Vetted)
	if node := approval.Node; node != nil {
		line := pc.Translate("Node %s receives the token key and all listings, but no vote.", node.Name)
		if node.Suffrage == risk.Voter {
			line = pc.Translate("Node %s receives the token key, all listings and a vote.", node.Name)
		}
		plan.Lines = []string{line}
	}
	if approval.WasRemoved {
		plan.Lines = append(plan.Lines, pc.Translate("warning: this node was removed from the network, and approving the request registers it again"))
	}
	if approval.IsRegistered {
		plan.Lines = append(plan.Lines, pc.Translate("this request was already approved, so its node will not be changed"))
	}
	plan.Lines = append(plan.Lines, pc.WarningLines(approval.Warnings)...)
	return pc.ShowPlan(web.Confirmation{
		Plan: plan, Title: "Institution request", BackURL: "institutions",
		ButtonText: pc.Translate("Approve and issue"),
	})
}

func (h *Handlers) approveRequest(pc *web.Page) error {
	request, err := submittedRequest(pc)
	if err != nil {
		return err
	}
	approval, err := h.planApproval(pc, request)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	answered := &answeredRequest{Institution: request.Terms().Institution}
	for _, certificate := range request.Certificates {
		answered.CopyErr = cmp.Or(answered.CopyErr, identity.SaveIssued(h.Node.Profile().CA, certificate))
	}
	if answered.Answer, err = approval.Apply(pc.Context(), author); err != nil {
		return err
	}
	number := h.Tasks.Start(func(context.Context, *web.Task) (any, error) { return answered, nil })
	return pc.Redirect("answers/" + strconv.Itoa(number))
}

func (h *Handlers) answerPage(pc *web.Page) error {
	answered, err := web.TaskResult[*answeredRequest](pc, "number", "Institution request")
	switch {
	case answered == nil:
		return err
	case pc.URL.Query().Has("file"):
		return pc.SendFile("answer.txt", answered.Text())
	}
	return renderRequest(pc, requestView{Answer: answered, Number: pc.PathValue("number")}, nil)
}
