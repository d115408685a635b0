package joining

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Answer registers a new node, and seals the answer. vetted says how a new institution was vetted.
func (a *Approval) Answer(ctx context.Context, author *client.Author, vetted string) (Answer, error) {
	if err := a.verifyKeyInUse(ctx, author); err != nil {
		return nil, err
	}
	body := answerBody{Request: a.Fingerprint(), CAs: a.cas, Certificates: PEM(a.Certificates...)}
	if a.Kind == NewInstitution {
		if err := a.addApplication(ctx, author, vetted, &body); err != nil {
			return nil, err
		}
	}
	if a.Kind.HasNode() {
		if err := a.addMembership(ctx, author, &body); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	answer, err := sealed.SealLongText(text, a.AnswerKey)
	if err == nil && a.Node != nil && !a.IsRegistered {
		_, err = author.Do(ctx, a.Node, nil, nil)
	}
	return answer, err
}

// verifyKeyInUse is needed because not every approval sends a command.
func (a *Approval) verifyKeyInUse(ctx context.Context, author *client.Author) error {
	keys, err := a.hub.AuthorKeys(ctx, author.Reporter)
	if err != nil {
		return err
	}
	inUse, err := client.KeysInUse(keys, wallclock.Now())
	for _, id := range author.KeyIDs() {
		if !slices.Contains(inUse, id) {
			return problem.Errorf("profile: key %s is not a current hub key; see risknet key list", id)
		}
	}
	return err
}

func (a *Approval) addMembership(ctx context.Context, author *client.Author, body *answerBody) error {
	body.Network, body.Origin = author.Network.String(), a.network.Origin
	body.Reporter = cmp.Or(a.institution.GetReporter(), a.opening().Reporter.String())
	return a.hub.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		ring, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
		for _, key := range ring.KeysForNewNode() {
			body.TokenKeys += fmt.Sprintf("%d %x\n", key.Epoch, key.Secret)
		}
		return err
	})
}

func (a *Approval) addApplication(ctx context.Context, author *client.Author, vetted string, body *answerBody) error {
	opening, key := a.opening(), ed25519Key(a.SigningKey)
	role, err := risk.ParseInstitutionRole(a.Terms().Role)
	if err != nil {
		return err
	}
	application := &risk.RecordApplication{Reporter: opening.Reporter, Role: role, Keys: []risk.PublicKey{key},
		Commitment: risk.CommitInstitution(opening.Salt, opening.Reporter, opening.Name)}
	applicant := risk.Signer{Reporter: opening.Reporter, Key: key.ID(), Algorithm: risk.Ed25519}
	if body.Application, err = presign(ctx, author.DraftingWith(applicant), application); err != nil {
		return err
	}
	// The text may tell who the institution is, so the ledger gets only the hash of its line, which has the salt.
	line := vettingPrefix(opening) + vetted
	vetting := &risk.ChangeStage{Reporter: opening.Reporter, To: risk.StageVetted, Comment: "vetting record " + hashOfLine(line)}
	if body.Vetting, err = presign(ctx, author.DraftingWith(), vetting); err != nil {
		return err
	}
	for _, n := range a.network.Nodes {
		if n.Institution == a.hub.Profile().Institution {
			body.HubNodes = append(body.HubNodes, n.Api)
		}
	}
	if len(body.HubNodes) == 0 {
		body.HubNodes = []string{a.hub.Endpoint()}
	}
	return addLines(a.openingsPath, opening.String()+"\n"+line)
}

// hashOfLine uses base64, because runs of digits in a comment are masked as personal numbers.
func hashOfLine(line string) string {
	hash := sha256.Sum256([]byte(line + "\n"))
	return base64.StdEncoding.EncodeToString(hash[:])
}

func vettingPrefix(opening client.NamedCommitmentOpening) string {
	return fmt.Sprintf("# %x %s was vetted: ", opening.Salt, opening.Name)
}

// EarlierVetting returns what an earlier approval of the request has recorded, or "".
func (a *Approval) EarlierVetting() (vetted string) {
	text, _ := os.ReadFile(a.openingsPath)
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, vettingPrefix(a.opening())); ok {
			vetted = strings.TrimSpace(rest)
		}
	}
	return vetted
}

// presign signs a command that the applicant will send, and records it in the hub's outbox.
func presign(ctx context.Context, drafter *client.Author, params risk.Params) ([]byte, error) {
	_, err := drafter.Do(ctx, params, nil, nil)
	drafted, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok {
		return nil, err
	}
	_, signed := drafted.Draft.Commands()
	return signed[0].Encode(), nil
}

// addLines appends the lines that a file lacks, in one write.
func addLines(path, lines string) error {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	old, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	var added strings.Builder
	if len(old) > 0 && old[len(old)-1] != '\n' {
		added.WriteString("\n")
	}
	known := strings.Split(strings.ReplaceAll(string(old), "\r", ""), "\n")
	for line := range strings.SplitSeq(strings.TrimSpace(lines), "\n") {
		if !slices.Contains(known, line) {
			added.WriteString(line + "\n")
		}
	}
	_, err = file.WriteString(added.String())
	return errors.Join(err, file.Sync())
}
