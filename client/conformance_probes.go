package client

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// conformanceRun is one run of the conformance test, which verifies that a node and this program
// handle known inputs (test vectors) correctly. A probe is one step of the test.
type conformanceRun struct {
	ctx    context.Context
	client *Client
	report *Conformance

	enforced bool // true if any answer was not marked Unenforced
}

func (r *conformanceRun) recordProbe(probe, value string, err error) {
	r.report.Probes++
	if err != nil {
		r.report.Failures = append(r.report.Failures, fmt.Sprintf("%s %q: %s", probe, value, status.Convert(err).Message()))
	}
}

// probeCount returns the number of results that a complete run records.
func (s *conformanceSet) probeCount() int {
	n := len(s.Tokens) + len(commandForms)*len(s.Commands)
	for _, v := range s.Checks {
		n += 1 + len(v.Spelled) + len(v.Clear) + len(v.Refused)
	}
	return n
}

// probeChecks verifies that all spellings of a listed value are found, that similar values are not
// found, and that invalid values are refused.
func (r *conformanceRun) probeChecks(v *checkVector) {
	for _, value := range append([]string{v.Listed}, v.Spelled...) {
		r.recordProbe(v.Kind, value, r.verifyListed(v.Kind, value, true))
	}
	for _, value := range v.Clear {
		r.recordProbe(v.Kind, value, r.verifyListed(v.Kind, value, false))
	}
	for _, value := range v.Refused {
		r.recordProbe(v.Kind, value, r.verifyRefused(v.Kind, value))
	}
}

// verifyListed looks up a value twice: once raw and once by its tokens (keyed hashes). In both
// answers, Listed must equal wantListed.
func (r *conformanceRun) verifyListed(kind, value string, wantListed bool) error {
	raw, err := r.checkRawValue(kind, value)
	if err != nil {
		return err
	}
	q := &Question{}
	if err := q.Set(kind, value); err != nil {
		return err
	}
	tokens, err := r.client.Check(r.ctx, q)
	switch {
	case err != nil:
		return err
	case raw.Listed != wantListed:
		return fmt.Errorf("listed is %v for the raw value, want %v", raw.Listed, wantListed)
	case tokens.Listed != wantListed:
		return fmt.Errorf("listed is %v for tokens, want %v", tokens.Listed, wantListed)
	case len(raw.Root) != len(risk.Hash{}) || raw.Size == 0:
		return errors.New("the answer is missing the ledger size or root hash")
	}
	return nil
}

// verifyRefused verifies that both this program and the node refuse an invalid identifier. The
// node's error must identify the invalid subject.
func (r *conformanceRun) verifyRefused(kind, value string) error {
	parsedKind, err := risk.ParseKind(kind)
	if err != nil {
		return err
	}
	if _, err := token.Normalise(parsedKind, value); err == nil {
		return errors.New("this program wrongly accepts the value as an identifier")
	}
	_, err = r.checkRawValue(kind, value)
	switch {
	case err == nil:
		return errors.New("the node wrongly accepts the value as an identifier")
	case status.Code(err) != codes.InvalidArgument:
		return err
	case !strings.HasPrefix(status.Convert(err).Message(), "subjects[0]."):
		return fmt.Errorf("the node's error does not identify the subject: %s", status.Convert(err).Message())
	}
	return nil
}

func (r *conformanceRun) checkRawValue(kind, value string) (answer *apiv1.CheckResponse, err error) {
	err = r.client.Ask(r.ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		answer, err = apiv1.NewChecksClient(conn).Check(ctx, &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: kind, Value: value}}})
		return err
	})
	r.enforced = r.enforced || err == nil && !answer.Unenforced
	return answer, err
}

// tokenVector is a test vector: an identifier, its normal form, and its token under the test key.
type tokenVector struct {
	Kind  string `json:"kind"`
	Raw   string `json:"raw"`
	Value string `json:"value"`
	Token string `json:"token"`
}

// verify tests the vector against the first release's normalisation rules, for which the original
// vectors were written.
func (v *tokenVector) verify() error { return v.verifyWith(token.NormaliseLegacy) }

func (v *tokenVector) verifyWith(normalise func(risk.Kind, string) (token.Subject, error)) error {
	kind, err := risk.ParseKind(v.Kind)
	if err != nil {
		return err
	}
	subject, err := normalise(kind, v.Raw)
	if err != nil {
		return err
	}
	secret := [32]byte(bytes.Repeat([]byte{1}, 32))
	gotToken := token.NewHasher(token.NewKey(1, secret)).Token(kind, subject.Value)
	switch {
	case subject.Value != v.Value:
		return fmt.Errorf("the normal form is %q, want %q", subject.Value, v.Value)
	case gotToken.String() != v.Token:
		return fmt.Errorf("the token is %s, want %s", gotToken, v.Token)
	}
	return nil
}

// commandVector is a test vector: a signed command with its bodies, in hex, and the command's id.
type commandVector struct {
	Kind   string `json:"kind"`
	ID     string `json:"id"`
	Signed string `json:"signed"`
}

// commandForms are the forms in which each command is sent to the node, with the expected refusals.
// The node can decode the unchanged command, and refuses it because it is for another network. The
// node cannot decode a command that has lost or gained a byte.
var commandForms = []struct {
	name, wantRefusal string
	transform         func(signed []byte) []byte
}{
	{"as it is", risk.WrongNetwork.String(), func(signed []byte) []byte { return signed }},
	{"cut off", risk.Malformed.String(), func(signed []byte) []byte { return signed[:len(signed)-1] }},
	{"with a byte too many", risk.Malformed.String(), func(signed []byte) []byte { return append(bytes.Clone(signed), 0) }},
}

// probeCommand decodes a command locally, and then sends it to the node in each of commandForms.
func (r *conformanceRun) probeCommand(v *commandVector) {
	raw, decodeErr := v.decodeAndVerify()
	for _, form := range commandForms {
		err := decodeErr
		if err == nil {
			err = r.verifySubmitRefused(form.transform(raw), form.wantRefusal)
		}
		r.recordProbe("command "+form.name, v.Kind, err)
	}
}

func (v *commandVector) decodeAndVerify() ([]byte, error) {
	raw, err := hex.DecodeString(v.Signed)
	if err != nil {
		return nil, err
	}
	signed, err := risk.DecodeSigned(raw)
	if err != nil {
		return nil, err
	}
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return nil, err
	}
	encoded, err := command.Encode()
	switch {
	case err != nil:
		return nil, err
	case command.Params.Kind().String() != v.Kind || signed.ID().String() != v.ID:
		return nil, fmt.Errorf("this program wrongly decodes the vector as a %s command with ID %s", command.Params.Kind(), signed.ID())
	case !bytes.Equal(encoded, signed.Header) || !bytes.Equal(signed.Encode(), raw):
		return nil, errors.New("re-encoding the command produces different bytes")
	}
	return raw, nil
}

// verifySubmitRefused submits a command, and verifies that the node refuses it with wantRefusal.
func (r *conformanceRun) verifySubmitRefused(signed []byte, wantRefusal string) error {
	conn, err := r.client.Conn(r.client.Endpoint())
	if err != nil {
		return err
	}
	_, err = apiv1.NewCommandsClient(conn).Submit(r.ctx, &apiv1.SubmitRequest{Signed: signed})
	if err == nil || !strings.HasPrefix(status.Convert(err).Message(), wantRefusal+": ") {
		return fmt.Errorf("the node returned %v, want the refusal %s", err, wantRefusal)
	}
	return nil
}
