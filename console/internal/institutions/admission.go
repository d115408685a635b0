package institutions

import (
	"errors"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// admissionView holds the forms for admitting an institution.
type admissionView struct {
	Name              string
	Role              web.Field
	MissingSignatures int // additional signatures needed for immediate admission
	Cosigners         []signing.CosignerChoice
	Error             *web.ErrorView
}

func (h *Handlers) admissionPage(pc *web.Page) error { return h.showAdmission(pc, nil) }

func (h *Handlers) showAdmission(pc *web.Page, formErr error) error {
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	cosignerKeys, _ := h.signing.FindCosignerSet(pc, author) // the error is reported later, by SubmitCommand
	page := &admissionView{
		Name:              pc.PostForm.Get("name"),
		MissingSignatures: max(0, cosignerKeys.MissingCount),
		Cosigners:         cosignerKeys.Choices(),
		Error:             pc.ExplainError(formErr),
		Role: web.Field{
			Name:  "role",
			Label: "Institution's role",
			Value: risk.RoleMember.String(),
			Terms: []string{risk.RoleMember.String(), risk.RoleAuditor.String()},
		},
	}
	return pc.Render(web.StatusOf(formErr), "newcomer.html", "Onboard an institution", "institutions/new", page)
}

func (h *Handlers) admitInstitution(pc *web.Page) error {
	name := strings.TrimSpace(pc.PostForm.Get("name"))
	switch {
	case name == "":
		return web.Errorf("name: required; enter the name under which the institution is applying. The auditor also sees this name")
	case len(pc.File.Content) == 0:
		return web.Errorf("file: required; choose the file that the institution sent")
	case pc.PostForm.Get("do") == "send":
		return h.sendApplication(pc, name, pc.File.Content)
	}
	return h.writeApplicationOrAdmit(pc, name, pc.File.Name, pc.File.Content)
}

// writeApplicationOrAdmit serves an application file for the applicant to sign. If the user chose
// "admit", it admits the institution immediately instead, skipping the admission stages. In that
// case it also saves the secret record that links the institution's name to its pseudonymous
// reporter id. Package client calls this record an opening.
func (h *Handlers) writeApplicationOrAdmit(pc *web.Page, name, fileName string, text []byte) error {
	key, err := admin.ReadPublicKey(fileName, text)
	if err != nil {
		return problem.InField("key", err)
	}
	role, err := risk.ParseInstitutionRole(pc.PostForm.Get("role"))
	if err != nil {
		return problem.InField("role", err)
	}
	admission := admin.Admission{Name: name, Role: role, Keys: []risk.PublicKey{key}}
	if pc.PostForm.Get("do") == "admit" {
		return h.signing.SubmitCommand(pc, &signing.Command{
			NeedsQuorum: true,
			ResultURL:   "institutions",
		}, func(author *client.Author) error {
			opening, _, err := admin.Admit(pc.Context(), author, admission)
			if _, isDraft := errors.AsType[*client.AddedToDraftError](err); err != nil && !isDraft {
				return err
			}
			if openingErr := admin.AddOpening(h.InstitutionNamesPath,
				client.NamedCommitmentOpening{CommitmentOpening: opening, Name: name}); openingErr != nil {
				return openingErr // the opening is the only link between name and reporter id
			}
			return err
		})
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	application, err := admin.Draft(author, admission)
	if err != nil {
		return err
	}
	out, err := application.Text()
	if err != nil {
		return err
	}
	pc.Out.Header().Set("Content-Type", "application/json")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="application-`+application.Reporter[:8]+`.json"`)
	_, _ = pc.Out.Write(out)
	return nil
}

// sendApplication submits an application signed by the applicant. It then records the institution's
// name in openings.txt, which links names to reporter ids.
func (h *Handlers) sendApplication(pc *web.Page, name string, text []byte) error {
	application, params, err := admin.ParseApplication(text)
	if err != nil {
		return err
	}
	if !application.CommitsToName(name) {
		return web.Errorf("name: the application does not belong to %q; enter the name it was created with", name)
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	if _, err := application.Send(pc.Context(), author); err != nil {
		return err
	}
	opening := client.NamedCommitmentOpening{
		CommitmentOpening: client.CommitmentOpening{Reporter: params.Reporter, Salt: application.Salt},
		Name:              name,
	}
	if err := admin.AddOpening(h.InstitutionNamesPath, opening); err != nil {
		return err
	}
	return pc.Redirect("institutions/" + params.Reporter.String())
}
