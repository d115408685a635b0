package console

import (
	"net/url"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// keyNotice warns that the institution has no sealing (encryption) key, and offers a button to
// create one. If FormID is set, the button submits that HTML form, which preserves the user's
// input.
type keyNotice struct{ Text, URL, FormID string }

// missingKeyNotice returns a notice if the institution has no registered sealing key, or if the key
// is missing from the profile. Otherwise it returns nil. A profile without a reporter id needs no
// key.
func (h *complaintHandlers) missingKeyNotice(pc *pageContext, form string) (*keyNotice, error) {
	sealingKeys, _, err := h.node.SealingKeys(pc.Context())
	if err != nil {
		return nil, err
	}
	newNotice := func(text string) (*keyNotice, error) {
		return &keyNotice{text, "/" + h.guard.secret + "/complaints/key", form}, nil
	}
	h.keysMu.RLock()
	defer h.keysMu.RUnlock()
	profile := h.node.Profile()
	switch {
	case profile.Reporter == "":
		return nil, nil
	case sealingKeys[profile.Reporter] == nil:
		return newNotice(pc.translate("Your institution has no sealing key. The texts of complaints are encrypted, so it needs this key to receive and read them."))
	case len(profile.SealingKeys) == 0:
		return newNotice(pc.translate("Your institution has a sealing key, but your profile does not name it. Get the key file from a colleague, and add it to sealing_keys in your profile. You can also make a new key, but it cannot decrypt earlier complaints."))
	}
	return nil, nil
}

// errNoHubKey replaces [client.ErrNoHubKey], whose message is written for the command line.
var errNoHubKey = newPageError("the hub has no sealing key yet, so it cannot receive objections; ask the hub to create a key on the Complaints page of its console, then try again")

// checkHubKey checks that the hub has the sealing key that it needs to receive objections. If the
// key is missing, keyErr is errNoHubKey. If the lookup itself fails, err is set.
func (h *complaintHandlers) checkHubKey(pc *pageContext) (keyErr, err error) {
	if h.role() == roleHub {
		return nil, nil
	}
	network, err := h.node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	sealingKeys, _, err := h.node.SealingKeys(pc.Context())
	if err != nil || sealingKeys[network.Hub] != nil {
		return nil, err
	}
	return errNoHubKey, nil
}

// createKey creates a sealing key and shows the previous page again, with the user's input
// preserved.
func (h *complaintHandlers) createKey(pc *pageContext) error {
	form := url.Values{}
	if strings.HasPrefix(pc.Header.Get("Content-Type"), "multipart/") {
		var err error
		if form, err = readFormWithAttachments(pc, h.node.Profile().Institution); err != nil {
			return err
		}
	}
	err := h.addKey(pc)
	switch {
	case form.Get("do") == "object":
		return h.showObjectionForm(pc, form, err)
	case form.Get("do") == "answer":
		return h.showComplaint(pc, viewFromAnswerForm(form), err)
	case err != nil:
		return err
	}
	return pc.redirect("complaints")
}

// addKey creates a sealing key file in the profile's directory. It adds the key to the profile and
// registers it with the network.
func (h *complaintHandlers) addKey(pc *pageContext) error {
	author, err := pc.author()
	if err != nil {
		return err
	}
	sealingKeys, _, err := h.node.SealingKeys(pc.Context())
	if err != nil {
		return err
	}
	if h.profilePath == "" {
		return newPageError("profile: this console does not know the path of its file; make the key with the command `risknet key seal`")
	}
	h.keysMu.Lock()
	defer h.keysMu.Unlock()
	profile := h.node.Profile()
	_, command, err := profile.AddSealingKey(h.profilePath, sealingKeys[profile.Reporter])
	if err != nil {
		return err
	}
	_, err = author.Do(pc.Context(), command, nil, nil)
	return err
}

// forwardedRequests lists the objections and answers that were forwarded to the hub and still await
// processing.
type forwardedRequests struct {
	Institutions []string // the sender of each request
	Error        *errorView
}

func (h *complaintHandlers) readForwardedRequests(pc *pageContext) (requests forwardedRequests) {
	h.keysMu.RLock()
	defer h.keysMu.RUnlock()
	list, err := h.node.PassedToHub(pc.Context())
	requests.Error = pc.explainError(err)
	for _, request := range list {
		requests.Institutions = append(requests.Institutions, request.Institution)
	}
	return requests
}

// forwardingResult is the result for one complaint in a forwarded request. Refusal is empty if the
// network accepted the complaint.
type forwardingResult struct{ From, Complaint, Listing, Refusal string }

type forwardingResults struct {
	Rows  []forwardingResult
	Error *errorView
}

func (r *forwardingResults) add(from string, complaint risk.ID, listing, refusal string) {
	r.Rows = append(r.Rows, forwardingResult{from, complaint.String(), listing, refusal})
}

// submitForwardedRequests reads the objections and answers forwarded to the hub and submits them to
// the network. It is the equivalent of `risknet complaint take`.
func (h *complaintHandlers) submitForwardedRequests(pc *pageContext) error {
	author, err := pc.author()
	if err != nil {
		return err
	}
	results := &forwardingResults{}
	h.keysMu.RLock()
	defer h.keysMu.RUnlock()
	_, err = client.HandleForwardedRequests(pc.Context(), h.node, func(request *client.ForwardedRequest) error {
		handled, err := client.HandleRequest(pc.Context(), author, request.Text)
		for _, c := range handled.Opened {
			results.add(request.Institution, c.Complaint, c.Listing.String(), pc.complaintRefusalText(c.Refusal))
		}
		for _, answer := range handled.Acts {
			results.add(request.Institution, answer.Complaint, answer.Listing, pc.answerRefusalText(answer.Refusal))
		}
		return err
	})
	results.Error = pc.explainError(err)
	resultsURL := h.objections.addForwardingResults(results)
	return pc.redirect(resultsURL)
}
