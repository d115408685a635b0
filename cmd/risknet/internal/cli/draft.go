package cli

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// WithDraftFlag adds --draft to a command. With that flag, the signed command is saved for another
// person to cosign instead of being sent. Flag validation and prompts work as usual.
func WithDraftFlag(cmd *cobra.Command) *cobra.Command {
	flags := cmd.Flags()
	flags.String("draft", "", "save the command to this `file` instead of sending it, so that a second person can sign it with \"risknet sign\"; use \"--draft node:\" to save it on the hub's node")
	flags.StringArray("cosigner", nil, "with --draft: the `key` that must also sign, given as a key id or a public key file; may be repeated (default: your institution's only other key, or the key that usually signs with yours)")
	flags.String("why", "", "with --draft: a comment for the person who signs next; it is not stored in the ledger")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := RefuseEmptyDraft(cmd); err != nil {
			return err
		}
		file, _ := cmd.Flags().GetString("draft")
		if file == "" {
			for _, name := range []string{"cosigner", "why"} {
				if cmd.Flags().Changed(name) {
					return Usagef("%s: this flag requires --draft FILE", name)
				}
			}
			return suggestDraft(run(cmd, args))
		}
		if _, err := os.Lstat(file); err == nil && !IsNodeDraft(file) {
			return problem.Errorf("draft: %s already exists; choose another file name", file)
		}
		err := run(cmd, args)
		if draftedErr, ok := errors.AsType[*client.AddedToDraftError](err); ok {
			incomplete, _ := errors.AsType[IncompleteDraftError](err)
			return cmp.Or(saveDraft(cmd, file, draftedErr.Draft, err), incomplete.Cause)
		}
		if err == nil {
			Note(cmd, "there was nothing to sign, so %s was not written", file)
		}
		return err
	}
	return cmd
}

// RefuseEmptyDraft keeps a command from being sent because a shell variable was unset.
func RefuseEmptyDraft(cmd *cobra.Command) error {
	if file, _ := cmd.Flags().GetString("draft"); cmd.Flags().Changed("draft") && strings.TrimSpace(file) == "" {
		return Usagef("draft: is empty; name a file, or omit --draft to send the command now")
	}
	return nil
}

// WritesDraft reports whether the --draft flag added by WithDraftFlag is set. It ignores the unrelated
// --draft flag of `risknet institution apply`.
func WritesDraft(cmd *cobra.Command) bool {
	file, err := cmd.Flags().GetString("draft")
	return err == nil && file != "" && cmd.Flags().Lookup("cosigner") != nil
}

// suggestDraft adds a hint about --draft to err if the network refused the command for lack of a
// second signature.
func suggestDraft(err error) error {
	refusedErr, isRefused := errors.AsType[*client.RefusedError](err)
	if !isRefused || refusedErr.Receipt.Result != risk.NeedsCosigner.String() {
		return err
	}
	if slices.Contains(fieldsWithDraftHint, refusedErr.Receipt.Field) {
		return err
	}
	return problem.Errorf("%w. If another person has that key, save the command for them to sign with --draft FILE", err)
}

// fieldsWithDraftHint are the fields whose refusal for lack of a signature names --draft itself. A
// refusal without a field gets the client's hint, which does too.
var fieldsWithDraftHint = []string{"version", "rule", "may_stop", ""}

type newDraftJSON struct {
	File     string   `json:"file"`
	ToSign   []string `json:"to_sign"`
	EndsAt   string   `json:"ends_at"`
	Reporter string   `json:"reporter,omitempty"` // reporter id, if the draft admits an institution
	Salt     string   `json:"salt,omitempty"`
}

// saveDraft saves the draft and prints the keys that still need to sign it. A command hands back
// its draft inside an error. draftErr is that error, and may also be an admissionDraftError.
func saveDraft(cmd *cobra.Command, file string, draft *client.CommandDraft, draftErr error) error {
	why, _ := cmd.Flags().GetString("why")
	draft.Comment = mask.Text(why)
	if IsNodeDraft(file) {
		c, err := Dial(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		nodeDrafts, err := OpenNodeDrafts(cmd, c, nil)
		if err == nil {
			err = nodeDrafts.Put(cmd.Context(), draft)
		}
		if err != nil {
			return err
		}
		file = NodeDraftName(draft.ID().String())
	} else if err := writeDraft(cmd, file, draft); err != nil {
		return err
	}
	_, missingKeys := draft.Signers()
	out := newDraftJSON{File: file, ToSign: IDTexts(missingKeys), EndsAt: TimeText(draft.EndsAt().UnixMilli())}
	if admission, ok := errors.AsType[admissionDraftError](draftErr); ok {
		out.Reporter = admission.Reporter.String()
		out.Salt = fmt.Sprintf("%x", admission.Salt)
	}
	return Emit(cmd, out, func(w io.Writer) {
		Printf(w, "drafted %s; the command has not been sent yet\n", out.File)
		if out.Salt != "" {
			Printf(w, "reporter: %s\nsalt:     %s  (keep it: you need it to prove the institution's name)\n",
				out.Reporter, out.Salt)
		}
		Printf(w, "to be signed by key %s before %s; the signer runs: risknet sign %s\n",
			strings.Join(out.ToSign, ", "), out.EndsAt, out.File)
	})
}

// IncompleteDraftError makes a command save its draft, and then fail with Cause unless that is nil.
type IncompleteDraftError struct{ Draft, Cause error }

func (e IncompleteDraftError) Error() string { return e.Draft.Error() }
func (e IncompleteDraftError) Unwrap() error { return e.Draft }

// admissionDraftError is returned when the admission of an institution is drafted rather than sent.
// It carries the institution's name and secret salt, because the ledger stores only their hash.
type admissionDraftError struct {
	error
	client.CommitmentOpening
}

// NewAdmissionDraftError adds the opening of the institution's commitment to the error that holds a draft.
func NewAdmissionDraftError(draftErr error, opening client.CommitmentOpening) error {
	return admissionDraftError{draftErr, opening}
}

func (e admissionDraftError) Unwrap() error { return e.error }

func IDTexts(ids []risk.ID) []string {
	idStrings := []string{}
	for _, id := range ids {
		idStrings = append(idStrings, id.String())
	}
	return idStrings
}

func writeDraft(cmd *cobra.Command, file string, draft *client.CommandDraft) error {
	attachOpening(cmd, draft)
	text, err := draft.Encode()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600)
	if err != nil {
		return problem.Errorf("draft: %w", err)
	}
	_, err = out.Write(text)
	return errors.Join(err, out.Close())
}

// draftingAuthor applies --draft to author, which signs and sends commands. If the flag is set, the
// returned author saves commands as a draft instead of sending them.
func draftingAuthor(cmd *cobra.Command, c *client.Client, author *client.Author) (*client.Author, error) {
	if !WritesDraft(cmd) {
		return author, nil
	}
	network, err := c.Network(cmd.Context())
	if err != nil {
		return nil, err
	}
	if auditorKeys, err := cosigningAuditorKeys(cmd, c); auditorKeys != nil || err != nil {
		return author.DraftingWith(auditorKeys...), err
	}
	keys, err := c.AuthorKeys(cmd.Context(), author.Reporter)
	if err != nil {
		return nil, err
	}
	now := wallclock.Now()
	keysInUse, err := client.KeysInUse(keys, now)
	if err != nil {
		return nil, err
	}
	usualCosigners := client.FirstSigners(keys, author.KeyIDs(), int(network.Threshold), now)
	cosigners, err := ChooseCosigners(cmd, author.KeyIDs(), keysInUse, usualCosigners, int(network.Threshold))
	if err != nil {
		return nil, err
	}
	return author.Drafting(cosigners...), nil
}

type excludedCosignerKey struct{}

// ExcludeCosigner keeps [ChooseCosigners] from picking a key by default. --cosigner can still name it.
func ExcludeCosigner(cmd *cobra.Command, id risk.ID) {
	cmd.SetContext(context.WithValue(cmd.Context(), excludedCosignerKey{}, id))
}

// withoutExcludedCosigner returns keys without the key that was passed to [ExcludeCosigner].
func withoutExcludedCosigner(cmd *cobra.Command, keys []risk.ID) []risk.ID {
	excluded, _ := cmd.Context().Value(excludedCosignerKey{}).(risk.ID)
	return slices.DeleteFunc(slices.Clone(keys), func(id risk.ID) bool { return id == excluded })
}

// ChooseCosigners returns the keys that must sign a draft in addition to ownKeys. A draft always
// needs at least two keys in total.
//
// It uses the --cosigner keys if there are any. Otherwise it tries two sets in turn: all other keys
// in use, and then usualCosigners, the keys that usually sign together. It picks the first set that
// supplies exactly the missing number of signatures.
func ChooseCosigners(cmd *cobra.Command, ownKeys, keysInUse, usualCosigners []risk.ID, threshold int) ([]risk.ID, error) {
	otherKeys := slices.DeleteFunc(slices.Clone(keysInUse), func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	cosignerArgs, _ := cmd.Flags().GetStringArray("cosigner")
	var chosen []risk.ID
	for _, text := range cosignerArgs {
		id, err := parseKeyID(text)
		switch {
		case err != nil:
			return nil, err
		case !slices.Contains(otherKeys, id):
			return nil, problem.Errorf("cosigner: %s is not one of your institution's other active keys; use one of: %s",
				id, strings.Join(IDTexts(otherKeys), ", "))
		case !slices.Contains(chosen, id):
			chosen = append(chosen, id)
		}
	}
	if len(chosen) == 0 {
		otherKeys = withoutExcludedCosigner(cmd, otherKeys)
		usualCosigners = withoutExcludedCosigner(cmd, usualCosigners)
	}
	missingCount := max(threshold, 2) - len(ownKeys) - len(chosen)
	switch {
	case len(chosen) > 0 && missingCount <= 0:
		return chosen, nil
	case missingCount <= 0:
		return nil, problem.Errorf("draft: the %d keys of this profile are enough to send the command; omit --draft, or choose a cosigner with --cosigner", len(ownKeys))
	case len(chosen) == 0 && len(otherKeys) == missingCount:
		return otherKeys, nil
	case len(chosen) == 0 && len(usualCosigners) == missingCount:
		return usualCosigners, nil
	case len(otherKeys) < len(chosen)+missingCount:
		return nil, problem.Errorf("draft: %d more keys must sign, but only these keys are in use: %s; add a key with risknet key add",
			missingCount, strings.Join(IDTexts(slices.Concat(ownKeys, otherKeys)), ", "))
	}
	return nil, Usagef("cosigner: %d more keys must sign; choose them from %s",
		missingCount, strings.Join(IDTexts(otherKeys), ", "))
}

// parseKeyID parses text as a key id, or else as the path of a private or public key file.
func parseKeyID(text string) (risk.ID, error) {
	if id, err := risk.ParseID(text); err == nil {
		return id, nil
	}
	key, err := client.PublicKeyFromPEMFile(text)
	if err != nil {
		return risk.ID{}, problem.Errorf("cosigner: %w; specify a key id from risknet key list, or a public key file", err)
	}
	return key.ID(), nil
}

// cosigningAuditorKeys returns the auditor keys that must add their signature to a saved
// `complaint decide` command, called a draft. For any other command, it returns nil.
//
// The hub, which administers the network, can cosign with a second key of its own. The result is
// then nil too. That happens in three cases:
//   - --cosigner selects a hub key.
//   - --cosigner is not given, and the draft is stored on the hub's node.
//   - There is no active auditor.
func cosigningAuditorKeys(cmd *cobra.Command, c *client.Client) ([]risk.Signer, error) {
	if cmd.Name() != "decide" {
		return nil, nil
	}
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(institutions, wallclock.Now())
	if err != nil {
		return nil, err
	}
	cosignerArgs, _ := cmd.Flags().GetStringArray("cosigner")
	var requestedKeys []risk.ID
	for _, text := range cosignerArgs {
		id, err := parseKeyID(text)
		if err != nil {
			return nil, err
		}
		requestedKeys = append(requestedKeys, id)
	}
	chosenKeys := slices.DeleteFunc(slices.Clone(keys), func(s risk.Signer) bool {
		return len(requestedKeys) > 0 && !slices.Contains(requestedKeys, s.Key)
	})
	file, _ := cmd.Flags().GetString("draft")
	switch {
	case len(chosenKeys) == 0 || len(requestedKeys) > len(chosenKeys) || len(requestedKeys) == 0 && IsNodeDraft(file):
		return nil, nil // the cosigners are keys of the hub
	case IsNodeDraft(file):
		return nil, Usagef("draft: auditors cannot read drafts on the hub's node, because that requires a hub key; save the draft to a file and send it to the auditor")
	case len(requestedKeys) == 0 && len(chosenKeys) > 1:
		var ids []risk.ID
		for _, s := range chosenKeys {
			ids = append(ids, s.Key)
		}
		return nil, Usagef("cosigner: use --cosigner to choose one of these auditor keys: %s", strings.Join(IDTexts(ids), ", "))
	}
	return chosenKeys, nil
}

// SigningKeys reads the keys from the files. If no files are given, it reads the keys of the
// profile.
func SigningKeys(profile *client.Profile, files []string) (keys []ed25519.PrivateKey, err error) {
	if len(files) == 0 {
		_, keys, err = profile.Signers()
		return keys, err
	}
	for _, file := range files {
		key, err := client.LoadSigningKey(file)
		if err != nil {
			return nil, fmt.Errorf("key: %w", err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// A draft is a command that still needs signatures. It is stored in a file or on one of the hub's
// nodes. The name of a draft on a node begins with NodeDraftPrefix.
const NodeDraftPrefix = "node:"

// NodeDraftName returns the name of a draft on a node. The id is a hash, shortened to 12 digits for
// easy typing. In the unlikely event of a collision, findDraft returns an error.
func NodeDraftName(id string) string { return NodeDraftPrefix + id[:12] }

// OpenNodeDrafts opens the draft store on the hub's node. It requires one of the hub's signing
// keys.
func OpenNodeDrafts(cmd *cobra.Command, c *client.Client, keyFiles []string) (*client.DraftStore, error) {
	keys, err := SigningKeys(c.Profile(), keyFiles)
	if err != nil {
		return nil, err
	}
	return c.DraftStore(cmd.Context(), keys[0])
}

func IsNodeDraft(file string) bool { return strings.HasPrefix(file, NodeDraftPrefix) }
