package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// withDraft adds the flag --draft to a command. With this flag, the signed command is not sent to
// the network, but saved as a draft for another person to sign. Before that, the command validates
// its flags and asks its questions as always.
func withDraft(cmd *cobra.Command) *cobra.Command {
	flags := cmd.Flags()
	flags.String("draft", "", "write the command to this `file` instead of sending it, so that the holder of another key can sign it; node: keeps it on the hub's node")
	flags.StringArray("cosigner", nil, "another `key` that has to sign, by its id or its public file; may be repeated (default: the only other key, or the other one of a network's first two)")
	flags.String("why", "", "with --draft: a comment for whoever signs; it does not enter the ledger")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		file, _ := cmd.Flags().GetString("draft")
		if file == "" {
			for _, name := range []string{"cosigner", "why"} {
				if cmd.Flags().Changed(name) {
					return usagef("%s: works only with a draft; name its file with --draft", name)
				}
			}
			return suggestDraft(run(cmd, args))
		}
		if _, err := os.Lstat(file); err == nil && !isOnNode(file) {
			return fmt.Errorf("draft: %s exists already; name another file", file)
		}
		err := run(cmd, args)
		if draftedErr, ok := errors.AsType[*client.DraftedError](err); ok {
			return saveDraft(cmd, file, draftedErr.Draft, err)
		}
		if err == nil {
			note(cmd, "there was nothing to sign, so %s was not written", file)
		}
		return err
	}
	return cmd
}

// writesDraft reports whether the user has asked for a draft with the flag of withDraft. It returns
// false for `risknet institution apply`, whose own flag --draft names a file that the applicant
// signs.
func writesDraft(cmd *cobra.Command) bool {
	file, err := cmd.Flags().GetString("draft")
	return err == nil && file != "" && cmd.Flags().Lookup("cosigner") != nil
}

// suggestDraft adds the advice to use --draft to an error, if the network has refused the command because a second
// key must sign.
func suggestDraft(err error) error {
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Result == risk.NeedsCosigner.String() && !strings.Contains(err.Error(), "--draft") {
		return fmt.Errorf("%w. If another person has that key, write the command with --draft FILE", err)
	}
	return err
}

type newDraftJSON struct {
	File     string   `json:"file"`
	ToSign   []string `json:"to_sign"`
	EndsAt   string   `json:"ends_at"`
	Reporter string   `json:"reporter,omitempty"` // reporting id, if the draft admits an institution
	Salt     string   `json:"salt,omitempty"`
}

// saveDraft saves the draft, and names the keys that still have to sign.
func saveDraft(cmd *cobra.Command, file string, d *client.CommandDraft, err error) error {
	d.Comment, _ = cmd.Flags().GetString("why")
	if isOnNode(file) {
		c, err := dial(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		nodeDrafts, err := openNodeDrafts(cmd, c, nil)
		if err == nil {
			err = nodeDrafts.Put(cmd.Context(), d)
		}
		if err != nil {
			return err
		}
		file = nodeDraftName(d.ID().String())
	} else if err := writeDraft(file, d); err != nil {
		return err
	}
	_, missing := d.Signers()
	out := newDraftJSON{File: file, ToSign: idTexts(missing), EndsAt: timeText(d.EndsAt().UnixMilli())}
	if admission, ok := errors.AsType[admissionDraft](err); ok {
		out.Reporter, out.Salt = admission.Reporter.String(), fmt.Sprintf("%x", admission.Salt)
	}
	return emit(cmd, out, func(w io.Writer) {
		fmt.Fprintf(w, "drafted %s, which is not sent yet\n", out.File)
		if out.Salt != "" {
			fmt.Fprintf(w, "reporter: %s\nsalt:     %s  (keep it: it opens the commitment to the name)\n", out.Reporter, out.Salt)
		}
		fmt.Fprintf(w, "to be signed by key %s until %s, with: risknet sign %s\n", strings.Join(out.ToSign, ", "), out.EndsAt, out.File)
	})
}

// The ledger has a commitment to the name of each institution: a hash of the name and a secret
// salt. admissionDraft has the name and the salt of an institution whose admission is only a draft
// so far.
type admissionDraft struct {
	error
	client.Opening
}

func (e admissionDraft) Unwrap() error { return e.error }

func idTexts(ids []risk.ID) []string {
	texts := []string{}
	for _, id := range ids {
		texts = append(texts, id.String())
	}
	return texts
}

func writeDraft(file string, d *client.CommandDraft) error {
	text, err := d.Encode()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	_, err = out.Write(text)
	return errors.Join(err, out.Close())
}

// draftingAuthor returns the author that signs and sends a command. If the user has given --draft, the returned
// author writes a draft instead.
func draftingAuthor(cmd *cobra.Command, c *client.Client, a *client.Author) (*client.Author, error) {
	if !writesDraft(cmd) {
		return a, nil
	}
	network, err := c.Network(cmd.Context())
	if err != nil {
		return nil, err
	}
	if auditorKeys, err := cosigningAuditorKeys(cmd, c); auditorKeys != nil || err != nil {
		return a.DraftingWith(auditorKeys...), err
	}
	keys, err := c.AuthorKeys(cmd.Context(), a.Reporter)
	if err != nil {
		return nil, err
	}
	now := wallclock.Now()
	keysInUse, err := client.KeysInUse(keys, now)
	if err != nil {
		return nil, err
	}
	firstSigners := client.FirstSigners(keys, a.KeyIDs(), int(network.Threshold), now)
	cosigners, err := chooseCosigners(cmd, a.KeyIDs(), keysInUse, firstSigners, int(network.Threshold))
	if err != nil {
		return nil, err
	}
	return a.Drafting(cosigners...), nil
}

// chooseCosigners returns the keys that have to sign a draft in addition to ownKeys. These are the keys of --cosigner.
// Without this flag, chooseCosigners returns all other keys in use, if their number is exactly the missing number.
// Otherwise it returns firstSigners, the keys that usually sign together, if their number is right. A draft always
// needs at least two keys.
func chooseCosigners(cmd *cobra.Command, ownKeys, keysInUse, firstSigners []risk.ID, threshold int) ([]risk.ID, error) {
	otherKeys := slices.DeleteFunc(slices.Clone(keysInUse), func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	texts, _ := cmd.Flags().GetStringArray("cosigner")
	var chosen []risk.ID
	for _, text := range texts {
		id, err := parseKeyID(text)
		switch {
		case err != nil:
			return nil, err
		case !slices.Contains(otherKeys, id):
			return nil, fmt.Errorf("cosigner: %s is not another key in use; use one of: %s", id, strings.Join(idTexts(otherKeys), ", "))
		case !slices.Contains(chosen, id):
			chosen = append(chosen, id)
		}
	}
	missing := max(threshold, 2) - len(ownKeys) - len(chosen)
	switch {
	case len(chosen) > 0 && missing <= 0:
		return chosen, nil
	case missing <= 0:
		return nil, fmt.Errorf("draft: the %d keys of this profile are enough; leave out --draft, or name who is to sign with --cosigner", len(ownKeys))
	case len(chosen) == 0 && len(otherKeys) == missing:
		return otherKeys, nil
	case len(chosen) == 0 && len(firstSigners) == missing:
		return firstSigners, nil
	case len(otherKeys) < len(chosen)+missing:
		return nil, fmt.Errorf("draft: %d more keys must sign, and only these are in use: %s; add one with key add", missing, strings.Join(idTexts(slices.Concat(ownKeys, otherKeys)), ", "))
	}
	return nil, usagef("cosigner: %d more keys must sign; name them, out of %s", missing, strings.Join(idTexts(otherKeys), ", "))
}

// parseKeyID returns the id of a key. The text is the id itself, or the name of a file with the
// private or the public key.
func parseKeyID(text string) (risk.ID, error) {
	if id, err := risk.ParseID(text); err == nil {
		return id, nil
	}
	key, err := client.LoadEitherKey(text)
	if err != nil {
		return risk.ID{}, fmt.Errorf("cosigner: %w; give a key's id, as key list shows it, or its public file", err)
	}
	return key.ID(), nil
}
