package console

import (
	"errors"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// possibleReaders returns the institutions with which the hub can share a complaint's encrypted
// texts.
func (h *complaintHandlers) possibleReaders(pc *pageContext, complaint *apiv1.Complaint, hub string) ([]institutionChoice, error) {
	hasTexts := slices.ContainsFunc(complaint.Steps, func(s *apiv1.ComplaintStep) bool { return len(s.Words) > 0 }) // Words is the encrypted text
	if !hasTexts || h.node.Profile().Reporter != hub {
		return nil, nil
	}
	auditors, otherInstitutions, err := h.institutionsWithKeys(pc, hub)
	readers := append(auditors, otherInstitutions...)
	pc.addAliases(readers)
	return readers, err
}

// institutionsWithKeys returns the fully admitted institutions that have registered an encryption
// key. It excludes the hub.
func (h *complaintHandlers) institutionsWithKeys(pc *pageContext, hub string) (auditors, others []institutionChoice, err error) {
	institutions, err := h.node.Institutions(pc.Context())
	if err != nil {
		return nil, nil, err
	}
	keys, _, err := h.node.SealingKeys(pc.Context())
	if err != nil {
		return nil, nil, err
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return nil, nil, err
	}
	for _, institution := range institutions {
		switch {
		case institution.Stage != risk.StageLive.String() || keys[institution.Reporter] == nil || institution.Reporter == hub:
		case institution.Role == risk.RoleAuditor.String():
			auditors = append(auditors, institutionChoice{Value: institution.Reporter, Name: reporterNames.displayName(institution.Reporter)})
		default:
			others = append(others, institutionChoice{Value: institution.Reporter, Name: reporterNames.displayName(institution.Reporter)})
		}
	}
	return auditors, others, nil
}

// shareTexts re-encrypts a complaint's texts for one more institution.
func (h *complaintHandlers) shareTexts(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	ledgerSize, err := h.shareTextsWith(pc, complaint, pc.PostForm.Get("reader"))
	if err != nil {
		return h.showComplaint(pc, &complaintView{complaintRow: complaintRow{ID: complaint.Id}}, err)
	}
	return pc.redirect(fmt.Sprintf("complaints/%s?size=%d", complaint.Id, ledgerSize))
}

func (h *complaintHandlers) shareTextsWith(pc *pageContext, complaint *apiv1.Complaint, reader string) (ledgerSize uint64, err error) {
	if reader == "" {
		return 0, newPageError("reader: is missing; choose an institution")
	}
	readers, err := h.possibleReaders(pc, complaint, h.node.Profile().Reporter)
	if err == nil {
		reader, err = resolveInstitution("reader", readers, reader)
	}
	if err != nil {
		return 0, err
	}
	sealer, err := client.NewSealer(pc.Context(), h.node)
	if err != nil {
		return 0, err
	}
	if err := client.ValidateComplaintParty(complaint, risk.ShareKeys, sealer.Own, sealer.Hub); err != nil {
		return 0, err
	}
	h.keysMu.RLock()
	shareStep, err := sealer.PrepareShare(h.node.Profile(), complaint, reader)
	h.keysMu.RUnlock()
	if errors.Is(err, client.ErrNothingToShare) {
		err = newPageError("complaint: has no text that the sealing_keys of your profile can open")
	}
	if err != nil {
		return 0, err
	}
	author, err := pc.author()
	if err != nil {
		return 0, err
	}
	// Sharing is recorded in the complaint's history, so it is submitted like a reply.
	return pc.submitComplaintAnswer(author, shareStep)
}
