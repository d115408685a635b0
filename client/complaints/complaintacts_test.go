package complaints

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/risk"
)

// refusingNetwork is a network that refuses the second item of each command.
type refusingNetwork struct{ sent []risk.Params }

func (n *refusingNetwork) Submit(_ context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	signed, err := risk.DecodeSigned(in.Signed)
	if err != nil {
		return nil, err
	}
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return nil, err
	}
	n.sent = append(n.sent, command.Params)
	out := &apiv1.Receipt{Result: risk.Accepted.String(), Leaf: uint64(40 + len(n.sent))}
	for i := range command.Items {
		itemOutcome := &apiv1.Outcome{Status: "noted", Listing: "41.7"}
		if i == 1 {
			itemOutcome = &apiv1.Outcome{Status: risk.Refused.String(), Refusal: risk.AlreadyExists.String()}
		}
		out.Outcomes = append(out.Outcomes, itemOutcome)
	}
	return out, nil
}

// makeComplaints returns complaints that are ready to send. Their type is called Objection, and its
// field Words holds the encrypted text.
func makeComplaints(ids ...byte) (objections []Objection) {
	for _, id := range ids {
		objection := Objection{Receipt: risk.ID{id}.String()}
		objection.Listing, objection.Complaint, objection.Ground, objection.Words = risk.ListingID{Leaf: uint64(id)}, risk.ID{id}, risk.NotMe, risk.NewBody(nil)
		objections = append(objections, objection)
	}
	return objections
}

func TestOpenComplaintsMatchesRefusalsToComplaints(t *testing.T) {
	_, key, _ := clienttest.NewInstitution(1, risk.RoleHub)
	network := &refusingNetwork{}
	author := &client.Author{Network: risk.Hash{7}, Reporter: risk.ID{1}, To: network, Keys: []ed25519.PrivateKey{key}}
	objections := makeComplaints(1, 2, 3, 4)
	objections[1].Refusal, objections[1].Receipt = risk.Ended.String(), "" // refused before sending
	ledgerSize, err := openComplaints(t.Context(), author, objections)
	if err != nil || ledgerSize != 42 { // the first command gets the ledger index 41
		t.Fatalf("size %d, %v", ledgerSize, err)
	}
	var refusals []string
	for _, objection := range objections {
		refusals = append(refusals, objection.Refusal)
		if (objection.Receipt == "") != (objection.Refusal != "") {
			t.Errorf("listing %s: refusal %q, receipt %q", objection.Listing, objection.Refusal, objection.Receipt)
		}
	}
	if want := []string{"", risk.Ended.String(), risk.AlreadyExists.String(), ""}; !slices.Equal(refusals, want) {
		t.Errorf("refusals %q, want %q", refusals, want)
	}
	if filings := network.sent[0].(*risk.Complain).Filings; len(filings) != 3 {
		t.Errorf("got %d sent complaints, want 3", len(filings))
	}
}

func TestHandleRequest(t *testing.T) {
	_, key, _ := clienttest.NewInstitution(1, risk.RoleHub)
	network := &refusingNetwork{}
	author := &client.Author{Network: risk.Hash{7}, Reporter: risk.ID{1}, To: network, Keys: []ed25519.PrivateKey{key}}
	request := NewComplaintRequest(author.Network, "2", AcceptableComplaints(makeComplaints(1, 2)))
	receipt, id := NewComplaintReceipt()
	body := risk.NewBody(nil)
	request.Answers = []client.ForwardedAct{{Receipt: receipt, Act: "send_papers", Salt: body.Salt[:]}}
	text, err := json.Marshal(request)
	if err != nil {
		t.Fatal(err)
	}
	result, err := HandleRequest(t.Context(), author, text)
	if err != nil || result.LedgerSize != 43 || len(network.sent) != 2 {
		t.Fatalf("size %d, %d commands, %v", result.LedgerSize, len(network.sent), err)
	}
	if len(result.Opened) != 2 || result.Opened[0].Refusal != "" || result.Opened[1].Refusal != risk.AlreadyExists.String() {
		t.Errorf("opened %+v", result.Opened)
	}
	if len(result.Acts) != 1 || result.Acts[0].Complaint != id || result.Acts[0].Act != risk.SendPapers || result.Acts[0].Refusal != "" {
		t.Errorf("got acts %+v", result.Acts)
	}
	if result, err := HandleRequest(t.Context(), &client.Author{Network: risk.Hash{8}, To: network}, text); err == nil || result.LedgerSize != 0 || len(network.sent) != 2 {
		t.Errorf("a request for another network: %+v, %v", result, err)
	}
}

func TestPrepareActEncryptsForCosigners(t *testing.T) {
	hub, hubKey := clienttest.NewDecryptingProfile(t)
	filer, filerKey := clienttest.NewDecryptingProfile(t)
	signingAuditor, signingAuditorKey := clienttest.NewDecryptingProfile(t)
	otherAuditor, otherKey := clienttest.NewDecryptingProfile(t)
	ids := map[string]string{}
	for i, name := range []string{"hub", "filer", "signing", "other", "keyless"} {
		ids[name] = risk.ID{byte(i + 1)}.String()
	}
	s := &Sealer{Hub: ids["hub"], Own: ids["hub"], keys: map[string][]byte{ids["hub"]: hubKey, ids["filer"]: filerKey, ids["signing"]: signingAuditorKey, ids["other"]: otherKey}}
	author := (&client.Author{Reporter: risk.ID{1}}).DraftingWith(risk.Signer{Reporter: risk.ID{3}}, risk.Signer{Reporter: risk.ID{5}})
	c := &apiv1.Complaint{Id: risk.ID{9}.String(), Reporter: ids["hub"], Filer: ids["filer"]}
	act, keyless, err := s.PrepareAct(author, c, risk.ComplaintAnswer{Act: risk.Uphold}, client.ComplaintContent{Text: "two victims"})
	if err != nil || act.Complaint != (risk.ID{9}) || act.Act != risk.Uphold || !slices.Equal(keyless, []string{ids["keyless"]}) {
		t.Fatalf("got %+v, keyless readers %q, error %v", act, keyless, err)
	}
	for _, reader := range []struct {
		name    string
		profile *client.Profile
		canRead bool
	}{{"the hub", hub, true}, {"the filer", filer, true}, {"the auditor who signs", signingAuditor, true}, {"another auditor", otherAuditor, false}} {
		if _, err := reader.profile.DecryptContent(act.Words.Data); (err == nil) != reader.canRead {
			t.Errorf("%s: got %v", reader.name, err)
		}
	}
}

func TestMemberPassesComplaintsToHub(t *testing.T) {
	hub := &fakeHubNode{}
	objections := makeComplaints(1, 2)
	objections[0].Refusal = risk.Ended.String()
	node, ledgerSize, err := FileComplaints(t.Context(), hub, &client.Author{}, objections, false)
	if err != nil || node != "n1" || ledgerSize != 0 || len(hub.passed.Complaints) != 1 {
		t.Errorf("%q, size %d, %v: %+v", node, ledgerSize, err, hub.passed)
	}
	hub.err = errors.New("no node of the hub could be reached")
	if _, _, err := FileComplaints(t.Context(), hub, &client.Author{}, objections, false); !errors.Is(err, hub.err) {
		t.Errorf("got %v", err)
	}
	if _, _, err := FileComplaints(t.Context(), hub, &client.Author{}, objections[:1], false); err != nil {
		t.Errorf("all complaints refused: got %v, want no request to the hub", err)
	}
}

// fakeHubNode is a node that passes requests to the hub.
type fakeHubNode struct {
	passed *client.ComplaintRequest
	err    error
}

func (p *fakeHubNode) PassToHub(_ context.Context, r *client.ComplaintRequest) (string, error) {
	p.passed = r
	return "n1", p.err
}

func (p *fakeHubNode) Profile() *client.Profile { return &client.Profile{Reporter: "2"} }

// miscountingNetwork returns receipts with the wrong number of outcomes.
type miscountingNetwork struct {
	refusingNetwork
	outcomes int
}

func (n *miscountingNetwork) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	out, err := n.refusingNetwork.Submit(ctx, in)
	if err == nil {
		out.Outcomes = slices.Repeat(out.Outcomes[:1], n.outcomes)
	}
	return out, err
}

func TestSendActsRejectsWrongOutcomeCount(t *testing.T) {
	_, key, _ := clienttest.NewInstitution(1, risk.RoleHub)
	act := PreparedAct{Words: risk.NewBody(nil)}
	for _, outcomes := range []int{0, 1, 3} {
		author := &client.Author{Network: risk.Hash{7}, Reporter: risk.ID{1}, To: &miscountingNetwork{outcomes: outcomes}, Keys: []ed25519.PrivateKey{key}}
		if results, _, err := SendActs(t.Context(), author, act, act); err == nil || len(results) > 0 {
			t.Errorf("two acts and %d outcomes: %v, %v", outcomes, results, err)
		}
	}
}
