package complaints

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// keyNotice warns that the institution has no sealing (encryption) key, and offers a button to
// create one. If FormID is set, the button submits that HTML form, which preserves the user's
// input.
type keyNotice struct{ Text, URL, FormID string }

// missingKeyNotice returns a notice if the institution has no registered sealing key, or if the key
// is missing from the profile. Otherwise it returns nil. A profile without a reporter id needs no
// key.
func (h *Handlers) missingKeyNotice(pc *web.Page, form string) (*keyNotice, error) {
	sealingKeys, _, err := h.Node.SealingKeys(pc.Context())
	if err != nil {
		return nil, err
	}
	newNotice := func(text string) (*keyNotice, error) {
		if h.Desk != nil {
			text = pc.Translate("The desk has no sealing key, so it cannot read complaint texts. Ask your technical staff to add your institution's key to sealing_keys in the desk's profile.")
			return &keyNotice{Text: text}, nil
		}
		return &keyNotice{text, pc.AbsoluteURL("complaints/key"), form}, nil
	}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	profile := h.Node.Profile()
	switch {
	case profile.Reporter == "":
		return nil, nil
	case sealingKeys[profile.Reporter] == nil:
		return newNotice(pc.Translate("Your institution has no sealing key. Complaint texts are encrypted, so you need this key to receive and read them."))
	case len(profile.SealingKeys) == 0:
		return newNotice(pc.Translate("Your institution has a sealing key, but it is not in your profile. Get the key file from a colleague, and add it to sealing_keys in your profile. You can also create a new key, but it cannot decrypt earlier complaints."))
	}
	return nil, nil
}

// errNoHubKey replaces [client.ErrNoHubKey], whose message is written for the command line.
var errNoHubKey = web.Errorf("the hub has no sealing key yet, so it cannot receive complaints; ask the hub to create a key on the Complaints page of its console, then try again")

// checkHubKey checks that the hub has the sealing key that it needs to receive complaints. If the
// key is missing, keyErr is errNoHubKey. If the lookup itself fails, err is set.
func (h *Handlers) checkHubKey(pc *web.Page) (keyErr, err error) {
	if h.role() == web.RoleHub {
		return nil, nil
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	sealingKeys, _, err := h.Node.SealingKeys(pc.Context())
	if err != nil || sealingKeys[network.Hub] != nil {
		return nil, err
	}
	return errNoHubKey, nil
}

// createKey creates a sealing key and shows the previous page again, with the user's input
// preserved.
func (h *Handlers) createKey(pc *web.Page) error {
	if strings.HasPrefix(pc.Header.Get("Content-Type"), "multipart/") {
		form, err := readFormWithAttachments(pc)
		if err != nil {
			return err
		}
		pc.PostForm = form
	}
	if err := h.addKey(pc); err != nil {
		return err
	}
	if action := pc.PostForm.Get("do"); action == "object" || action == "answer" {
		return h.showComplaintForm(pc, nil)
	}
	return pc.Redirect("complaints")
}

// addKey creates a sealing key file in the profile's directory. It adds the key to the profile and
// registers it with the network.
func (h *Handlers) addKey(pc *web.Page) error {
	author, err := pc.Author()
	if err != nil {
		return err
	}
	sealingKeys, _, err := h.Node.SealingKeys(pc.Context())
	if err != nil {
		return err
	}
	if h.ProfilePath == "" {
		return web.Errorf("profile: this console does not know the path of the profile file; create the key with `risknet key seal`")
	}
	h.KeysMu.Lock()
	defer h.KeysMu.Unlock()
	profile := h.Node.Profile()
	_, command, err := profile.AddSealingKey(h.ProfilePath, sealingKeys[profile.Reporter])
	if err != nil {
		return err
	}
	_, err = author.Do(pc.Context(), command, nil, nil)
	return err
}

// possibleReaders returns the institutions with which the hub can share a complaint's encrypted
// texts.
func (h *Handlers) possibleReaders(pc *web.Page, complaint *apiv1.Complaint, hub string) ([]web.InstitutionChoice, error) {
	// Words is the encrypted text.
	hasTexts := slices.ContainsFunc(complaint.Steps, func(s *apiv1.ComplaintStep) bool { return len(s.Words) > 0 })
	if !hasTexts || h.Node.Profile().Reporter != hub {
		return nil, nil
	}
	auditors, otherInstitutions, err := h.institutionsWithKeys(pc, hub)
	readers := append(auditors, otherInstitutions...)
	pc.AddAliases(readers)
	return readers, err
}

// institutionsWithKeys returns the fully admitted institutions that have registered an encryption
// key. It excludes the hub.
func (h *Handlers) institutionsWithKeys(pc *web.Page, hub string) (auditors, others []web.InstitutionChoice, err error) {
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return nil, nil, err
	}
	keys, _, err := h.Node.SealingKeys(pc.Context())
	if err != nil {
		return nil, nil, err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return nil, nil, err
	}
	for _, institution := range institutions {
		switch {
		case institution.Stage != risk.StageLive.String() || keys[institution.Reporter] == nil ||
			institution.Reporter == hub:
		case institution.Role == risk.RoleAuditor.String():
			auditors = append(auditors, web.InstitutionChoice{
				Value: institution.Reporter,
				Name:  reporterNames.DisplayName(institution.Reporter),
			})
		default:
			others = append(others, web.InstitutionChoice{
				Value: institution.Reporter,
				Name:  reporterNames.DisplayName(institution.Reporter),
			})
		}
	}
	return auditors, others, nil
}

// shareTexts re-encrypts a complaint's texts for one more institution.
func (h *Handlers) shareTexts(pc *web.Page) error {
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	reader := usecase.ComplaintReader{Name: pc.PostForm.Get("reader")}
	if reader.Name == "" {
		return web.Errorf("reader: required; select an institution")
	}
	choices, err := h.possibleReaders(pc, complaint, h.Node.Profile().Reporter)
	if err != nil {
		return err
	}
	if reader.Reporter, err = web.ResolveInstitution("reader", choices, reader.Name); err != nil {
		return err
	}
	id, err := risk.ParseID(complaint.Id)
	if err != nil {
		return err
	}
	request := usecase.ComplaintSharing{Complaints: []risk.ID{id}, Readers: []usecase.ComplaintReader{reader}}
	h.KeysMu.RLock()
	plan, err := request.Plan(pc.Context(), h.Node)
	h.KeysMu.RUnlock()
	if err != nil {
		return problem.Rename(err, "with", "reader")
	}
	return h.applyStep(pc, plan)
}
