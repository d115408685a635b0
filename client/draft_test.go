package client_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf16"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/risk"
)

// threeKeyNetwork is a network whose operator, the hub, has three signing keys. Two people have one
// each, and the third is a spare.
type threeKeyNetwork struct {
	*fakeNetwork
	secondKey, spareKey ed25519.PrivateKey
	hubKeys             []*apiv1.AuthorKey
}

func newThreeKeyNetwork(t testing.TB) *threeKeyNetwork {
	t.Helper()
	network := &threeKeyNetwork{fakeNetwork: newNetwork(t)}
	network.hubKeys = append(network.hubKeys, authorKey(network.key))
	for _, key := range []*ed25519.PrivateKey{&network.secondKey, &network.spareKey} {
		_, *key, _ = ed25519.GenerateKey(nil)
		registered := authorKey(*key)
		network.hubKeys = append(network.hubKeys, registered)
		public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(registered.Public)}
		if _, err := network.author().Do(t.Context(), &risk.AddKey{Reporter: network.reporter, Key: public}, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	network.sent = nil
	return network
}

func authorKey(key ed25519.PrivateKey) *apiv1.AuthorKey {
	public := key.Public().(ed25519.PublicKey)
	return &apiv1.AuthorKey{Id: keyID(key).String(), Public: public}
}

func keyID(key ed25519.PrivateKey) risk.ID {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}.ID()
}

// makeProtection returns the item and body of a command that protects a merchant from being
// blocked. This command always needs two signatures.
func makeProtection(t testing.TB) ([]risk.Item, []risk.Body) {
	t.Helper()
	data, err := (&risk.ProtectionBody{Epoch: 1, Covers: "salaries", Comment: "by A and B"}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	body := risk.NewBody(data)
	return []risk.Item{{Op: risk.ItemProtect, Kind: risk.KindMerchant, Expiry: time.Now().Add(time.Hour).UnixMilli(), Commitment: body.Commit()}}, []risk.Body{body}
}

// writeDraft returns a draft file signed by the first person.
func (n *threeKeyNetwork) writeDraft(t testing.TB) []byte {
	t.Helper()
	items, bodies := makeProtection(t)
	_, err := n.author().Drafting(keyID(n.secondKey)).Do(t.Context(), &risk.Protect{}, items, bodies)
	// An AddedToDraftError means success here: the command was saved in a draft instead of being sent.
	drafted, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok || len(n.sent) != 0 {
		t.Fatalf("%v; %d commands were sent", err, len(n.sent))
	}
	text, err := drafted.Draft.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func (n *threeKeyNetwork) parseDraft(t testing.TB, text []byte) *client.CommandDraft {
	t.Helper()
	d, err := client.ParseCommandDraft(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func (n *threeKeyNetwork) newAuthor(keys ...ed25519.PrivateKey) *client.Author {
	return &client.Author{Keys: keys, To: n}
}

func TestCosignAndSendDraft(t *testing.T) {
	network := newThreeKeyNetwork(t)
	d := network.parseDraft(t, network.writeDraft(t))
	if err := d.Verify(network.id, network.hubKeys, time.Now()); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Send(t.Context(), network.newAuthor()); err == nil || !strings.Contains(err.Error(), "is not signed by key "+keyID(network.secondKey).String()) {
		t.Errorf("sent with one signature: %v", err)
	}
	if err := network.newAuthor(network.secondKey).Cosign(d); err != nil {
		t.Fatal(err)
	}
	text, err := d.Encode()
	if err != nil {
		t.Fatal(err)
	}
	receipts, err := network.parseDraft(t, text).Send(t.Context(), network.newAuthor())
	if err != nil || len(receipts) != 1 || receipts[0].Outcomes[0].Status != risk.Created.String() {
		t.Fatalf("%v, %v", receipts, err)
	}
	_, err = d.Send(t.Context(), network.newAuthor())
	if sentBefore, ok := errors.AsType[*client.SentBeforeError](err); !ok || sentBefore.Receipt.Leaf != receipts[0].Leaf {
		t.Errorf("sent a second time: %v", err)
	}
}

func TestSendingSucceedsAfterLostReceipt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newThreeKeyNetwork(t)
		d := network.parseDraft(t, network.writeDraft(t))
		if err := network.newAuthor(network.secondKey).Cosign(d); err != nil {
			t.Fatal(err)
		}
		network.loseReceipt = func(attempt int) error {
			if attempt == 1 {
				return errLost
			}
			return nil
		}
		if _, err := d.Send(t.Context(), network.newAuthor()); err != nil || len(network.sent) != 2 {
			t.Errorf("%v after %d attempts", err, len(network.sent))
		}
	})
}

func TestAllCommandsOfDraftAreSent(t *testing.T) {
	network := newThreeKeyNetwork(t)
	author := network.author().Drafting(keyID(network.secondKey))
	var lastErr error
	for range 3 {
		items, bodies := makeProtection(t)
		_, lastErr = author.Do(t.Context(), &risk.Protect{}, items, bodies)
	}
	drafted, _ := errors.AsType[*client.AddedToDraftError](lastErr)
	text, err := drafted.Draft.Encode()
	if err != nil {
		t.Fatal(err)
	}
	d := network.parseDraft(t, text)
	if err := network.newAuthor(network.secondKey).Cosign(d); err != nil {
		t.Fatal(err)
	}
	if receipts, err := d.Send(t.Context(), network.newAuthor()); err != nil || len(receipts) != 3 || len(network.sent) != 3 {
		t.Errorf("%d receipts, %d sent: %v", len(receipts), len(network.sent), err)
	}
}

func TestInvalidDraftIsRefusedBeforeSigning(t *testing.T) {
	network := newThreeKeyNetwork(t)
	text := network.writeDraft(t)
	keysWithRetired := []*apiv1.AuthorKey{network.hubKeys[0], {Id: network.hubKeys[1].Id, Public: network.hubKeys[1].Public, RetiredAtMs: 1}}
	for name, c := range map[string]struct {
		network risk.Hash
		keys    []*apiv1.AuthorKey
		now     time.Time
		want    string
	}{
		"another network":  {risk.Hash{9}, network.hubKeys, time.Now(), "is for network " + network.id.String()[:16]},
		"an expired draft": {network.id, network.hubKeys, time.Now().Add(24*time.Hour + time.Second), "expired at 20"},
		"a retired key":    {network.id, keysWithRetired, time.Now(), "requires key " + network.hubKeys[1].Id + ", which is not in use"},
		"an unknown key":   {network.id, network.hubKeys[1:], time.Now(), "requires key " + network.hubKeys[0].Id + ", which is not in use"},
		"a valid draft":    {network.id, network.hubKeys, time.Now().Add(23 * time.Hour), ""},
	} {
		t.Run(name, func(t *testing.T) {
			err := network.parseDraft(t, text).Verify(c.network, c.keys, c.now)
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
	if _, err := network.parseDraft(t, text).MaySign(keyID(network.spareKey)); err == nil || !strings.HasPrefix(err.Error(), "must be signed by key "+keyID(network.secondKey).String()) {
		t.Errorf("MaySign with a non-signer's key: %v", err)
	}
	if err := network.newAuthor(network.spareKey).Cosign(network.parseDraft(t, text)); err == nil {
		t.Error("Cosign succeeded with a non-signer's key")
	}
}

// Changing any byte of the command, including its bodies, must be detected.
func TestChangedDraftIsRefused(t *testing.T) {
	network := newThreeKeyNetwork(t)
	text := network.writeDraft(t)
	start := bytes.Index(text, []byte(`"commands": [`)) + len(`"commands": [`)
	start += bytes.IndexByte(text[start:], '"') + 1
	end := start + bytes.IndexByte(text[start:], '"')
	command, err := base64.StdEncoding.DecodeString(string(text[start:end]))
	if err != nil {
		t.Fatal(err)
	}
	emptySignatureOffset := bytes.Index(command, make([]byte, ed25519.SignatureSize))
	for i := range command {
		if i >= emptySignatureOffset && i < emptySignatureOffset+ed25519.SignatureSize {
			continue // the second signature, which only the network verifies
		}
		modified := bytes.Clone(command)
		modified[i] ^= 1
		changed := fmt.Appendf(nil, "%s%s%s", text[:start], base64.StdEncoding.EncodeToString(modified), text[end:])
		d, err := client.ParseCommandDraft(changed)
		if err == nil {
			err = d.Verify(network.id, network.hubKeys, time.Now())
		}
		if err == nil {
			t.Fatalf("changing byte %d of %d was not detected", i, len(command))
		}
	}
}

func TestParseCommandDraftRejectsInvalidFiles(t *testing.T) {
	network := newThreeKeyNetwork(t)
	text := string(network.writeDraft(t))
	for name, c := range map[string]struct{ text, want string }{
		"no JSON":                            {"hello", "is not a command draft"},
		"an application to join the network": {`{"header":"AA==","reporter":"x"}`, "is not a command draft"},
		"a later version of the file format": {strings.Replace(text, `"risknet_draft": 1`, `"risknet_draft": 2, "new": 1`, 1), "uses draft format version 2, but this program reads version 1"},
		"an unknown field":                   {strings.Replace(text, `{`, `{"says": "harmless",`, 1), "was changed after it was written"},
		"a second comment":                   {strings.Replace(text, `"commands"`, `"comment": "a", "comment": "b", "commands"`, 1), "was changed after it was written"},
		"text after the draft":               {text + "{}", "was changed after it was written"},
		"the first half of a draft":          {text[:len(text)/2], "was changed after it was written"},
		"quoted in a mail":                   {"> " + strings.ReplaceAll(text, "\n", "\n> "), "was changed after it was written"},
		"no command":                         {`{"risknet_draft": 1, "commands": []}`, "was changed after it was written"},
		"a null command":                     {`{"risknet_draft": 1, "commands": [null]}`, "was changed after it was written"},
		"a comment too long":                 {strings.Replace(text, `"commands"`, `"comment": "`+strings.Repeat("a", 513)+`", "commands"`, 1), "was changed after it was written"},
		"a huge file":                        {strings.Repeat(" ", 9<<20), "is 9437184 bytes long"},
	} {
		if _, err := client.ParseCommandDraft([]byte(c.text)); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestDraftIsReadInEachEncoding(t *testing.T) {
	network := newThreeKeyNetwork(t)
	text := string(network.writeDraft(t))
	utf16Text := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		utf16Text = binary.LittleEndian.AppendUint16(utf16Text, unit)
	}
	for name, saved := range map[string][]byte{
		"CRLF line endings": []byte(strings.ReplaceAll(text, "\n", "\r\n")),
		"a byte order mark": []byte("\ufeff" + text),
		"UTF-16":            utf16Text,
	} {
		if d, err := client.ParseCommandDraft(saved); err != nil || d.ID() != network.parseDraft(t, []byte(text)).ID() {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// Any draft that parses must round-trip, and must not make Verify or MaySign panic.
func FuzzCommandDraft(f *testing.F) {
	network := newThreeKeyNetwork(f)
	f.Add(network.writeDraft(f))
	f.Add([]byte(`{"risknet_draft":1,"commands":["AQ=="]}`))
	f.Add(bytes.Replace(network.writeDraft(f), []byte(`"commands"`), []byte(`"trial": {"set": "`+strings.Repeat("a", 64)+`", "text": "would stop 60"}, "commands"`), 1))
	f.Fuzz(func(t *testing.T, text []byte) {
		d, err := client.ParseCommandDraft(text)
		if err != nil {
			return
		}
		encoded, err := d.Encode()
		if err != nil {
			t.Fatal(err)
		}
		decoded, err := client.ParseCommandDraft(encoded)
		if err != nil || decoded.ID() != d.ID() || decoded.Comment != d.Comment || (decoded.Trial == nil) != (d.Trial == nil) {
			t.Fatalf("the draft does not round-trip: %v", err)
		}
		_ = d.Verify(network.id, network.hubKeys, time.Now())
		_, _ = d.MaySign(keyID(network.secondKey))
	})
}

// The draft shows the cosigner how many past payments a rule set would have stopped.
func TestAttachTrial(t *testing.T) {
	network := newThreeKeyNetwork(t)
	for name, text := range map[string]string{"a short text": "would stop 60 (5.0%) of 1,200 payments", "a text above the limit": strings.Repeat("拦", 5_000)} {
		t.Run(name, func(t *testing.T) {
			author := network.author().Drafting(keyID(network.secondKey))
			author.AttachTrial(&client.DraftTrial{Set: strings.Repeat("a", 64), Text: text})
			items, bodies := makeProtection(t)
			_, err := author.Do(t.Context(), &risk.Protect{}, items, bodies)
			drafted, ok := errors.AsType[*client.AddedToDraftError](err)
			if !ok {
				t.Fatal(err)
			}
			file, err := drafted.Draft.Encode()
			if err != nil {
				t.Fatal(err)
			}
			if got := network.parseDraft(t, file).Trial; got == nil || got.Text == "" || !strings.HasPrefix(text, got.Text) || len(text) < 100 && got.Text != text {
				t.Errorf("got trial %+v, want the text or a prefix of it", got)
			}
		})
	}
}

func TestOnlyAuditorMayCosignHubDecision(t *testing.T) {
	hub, key, _ := clienttest.NewInstitution(1, risk.RoleHub)
	member, _, memberSigner := clienttest.NewInstitution(2, risk.RoleMember)
	auditor, auditorKey, auditorSigner := clienttest.NewInstitution(3, risk.RoleAuditor)
	institutions := []*apiv1.Institution{hub, member, auditor}
	if keys, err := client.AuditorKeys(institutions, time.Now()); err != nil || !slices.Equal(keys, []risk.Signer{auditorSigner}) {
		t.Errorf("got %v, %v", keys, err)
	}
	a := &client.Author{Network: risk.Hash{7}, Reporter: risk.ID{1}, Keys: []ed25519.PrivateKey{key}}
	decision := &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: risk.ID{9}, Act: risk.Uphold}}}
	body := risk.NewBody(nil)
	for _, c := range []struct {
		name       string
		signer     risk.Signer
		params     risk.Params
		items      []risk.Item
		bodies     []risk.Body
		isAccepted bool
	}{
		{"an auditor", auditorSigner, decision, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body}, true},
		{"a member", memberSigner, decision, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body}, false},
		{"an auditor for another command", auditorSigner, &risk.CloseEpoch{Epoch: 1}, nil, nil, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := a.DraftingWith(c.signer).Do(t.Context(), c.params, c.items, c.bodies)
			drafted, ok := errors.AsType[*client.AddedToDraftError](err)
			if !ok {
				t.Fatal(err)
			}
			if err := drafted.Draft.VerifyAllowingAuditors(a.Network, institutions, time.Now()); (err == nil) != c.isAccepted {
				t.Errorf("got %v", err)
			}
			if err := drafted.Draft.Verify(a.Network, hub.AuthorKeys, time.Now()); err == nil {
				t.Error("a draft with an auditor's key is accepted although only the hub's keys are known")
			}
			if err := client.SignDraft(drafted.Draft, auditorKey); err != nil {
				t.Fatal(err)
			}
			if signed, _ := drafted.Draft.Signers(); c.isAccepted && len(signed) != 2 {
				t.Errorf("got %d signatures, want 2", len(signed))
			}
		})
	}
}
