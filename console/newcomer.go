package console

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// admissionView holds the forms for admitting an institution.
type admissionView struct {
	Name    string
	Role    field
	Missing int // further signatures needed to admit an institution directly
	Keys    []cosignerChoice
	Fault   *errorView
}

func (c *Console) admissionPage(v *visit) error { return c.showAdmission(v, nil) }

func (c *Console) showAdmission(v *visit, formErr error) error {
	author, err := c.node.Author(v.Context())
	if err != nil {
		return err
	}
	cosignerKeys, _ := c.findCosignerSet(v, author) // submitHubCommand reports this error if it matters
	page := &admissionView{Name: v.PostForm.Get("name"), Missing: max(0, cosignerKeys.missingCount), Keys: cosignerKeys.choices(), Fault: v.explainError(formErr),
		Role: field{Name: "role", Label: "Institution's role", Value: risk.RoleMember.String(), Words: []string{risk.RoleMember.String(), risk.RoleAuditor.String()}}}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "newcomer.html", "Take in an institution", "institutions/new", page)
}

func (c *Console) admitInstitution(v *visit) error {
	text, fileName, err := v.readFormFile("file", maxFormBytes)
	if err != nil {
		return err
	}
	name := strings.TrimSpace(v.PostForm.Get("name"))
	switch {
	case name == "":
		err = errors.New(v.translate("name: is missing; give the name under which the institution applies. The auditor sees this name too"))
	case len(text) == 0:
		err = errors.New(v.translate("file: is missing; choose the file that the institution has sent"))
	case v.PostForm.Get("do") == "send":
		err = c.sendApplication(v, name, text)
	default:
		err = c.writeApplicationOrAdmit(v, name, fileName, text)
	}
	if err != nil {
		return c.showAdmission(v, err)
	}
	return nil
}

// writeApplicationOrAdmit serves an application file for the applicant to sign. If the user chose
// "admit", it instead admits the institution at once, skipping the admission stages.
func (c *Console) writeApplicationOrAdmit(v *visit, name, fileName string, text []byte) error {
	key, err := client.ReadPublicKey(fileName, text)
	if err != nil {
		return fmt.Errorf("file: %w", err)
	}
	role, err := risk.ParseInstitutionRole(v.PostForm.Get("role"))
	if err != nil {
		return fmt.Errorf("role: %w", err)
	}
	admission := client.Admission{Name: name, Role: role, Keys: []risk.PublicKey{key}}
	if v.PostForm.Get("do") == "admit" {
		return c.submitHubCommand(v, &hubCommand{needsQuorum: true, resultURL: "institutions"}, func(author *client.Author) error {
			opening, _, err := client.Admit(v.Context(), author, admission)
			if _, isDraft := errors.AsType[*client.DraftedError](err); err != nil && !isDraft {
				return err
			}
			if openingErr := client.AddOpening(c.openingsPath, client.NamedOpening{Opening: opening, Name: name}); openingErr != nil {
				return openingErr // only the opening can prove which name belongs to the reporter id
			}
			return err
		})
	}
	author, err := c.node.Author(v.Context())
	if err != nil {
		return err
	}
	application, err := client.Draft(author, admission)
	if err != nil {
		return err
	}
	out, err := application.Text()
	if err != nil {
		return err
	}
	v.w.Header().Set("Content-Type", "application/json")
	v.w.Header().Set("Content-Disposition", `attachment; filename="application-`+application.Reporter[:8]+`.json"`)
	_, _ = v.w.Write(out)
	return nil
}

// sendApplication submits an application signed by the applicant. It then records the institution's
// name in openings.txt, which links names to reporter ids.
func (c *Console) sendApplication(v *visit, name string, text []byte) error {
	application, params, err := client.ParseApplication(text)
	if err != nil {
		return err
	}
	if !application.CommitsToName(name) {
		return errors.New(v.translate("name: the application is not one of %q; give the name under which it was written", name))
	}
	author, err := v.author()
	if err != nil {
		return err
	}
	if _, err := application.Send(v.Context(), author); err != nil {
		return err
	}
	opening := client.NamedOpening{Opening: client.Opening{Reporter: params.Reporter, Salt: application.Salt}, Name: name}
	if err := client.AddOpening(c.openingsPath, opening); err != nil {
		return err
	}
	return v.redirect("institutions/" + params.Reporter.String())
}
