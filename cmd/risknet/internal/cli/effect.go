package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
)

// CommandEffectJSON describes the effect of a command on the network.
type CommandEffectJSON struct {
	ID       string   `json:"id"`
	Kind     string   `json:"kind"`
	Does     []string `json:"does"` // the effect in one sentence, followed by its details
	Warnings []string `json:"warnings,omitempty"`
	Trial    string   `json:"trial,omitempty"` // describes how a new rule set or policy would have treated past payments

	doesTexts, warningTexts []explain.Text
	trialText               explain.Text
}

func NewCommandEffectJSON(effect *explain.Effect) CommandEffectJSON {
	out := CommandEffectJSON{
		ID:       effect.ID,
		Kind:     effect.Kind,
		Does:     explain.Strings(effect.Does),
		Warnings: explain.Strings(effect.Warnings),
	}
	out.doesTexts = effect.Does
	out.warningTexts = effect.Warnings
	switch {
	case effect.Set != 0: // version of the rule set that was tried
		out.trialText = i18n.Textf("%s. This result comes from the person who drafted the command; to check it yourself, run: risknet rules try %d",
			effect.Trial, effect.Set)
	case effect.Trial != "":
		out.trialText = i18n.Textf("%s. This result comes from the person who drafted the command; to check it yourself, ask for the policy file and run: risknet policy try FILE", effect.Trial)
	}
	out.Trial = out.trialText.String()
	return out
}

func (j *CommandEffectJSON) Print(w io.Writer) {
	for i, line := range j.doesTexts {
		fmt.Fprintf(w, "%s%s\n", strings.Repeat("  ", min(i, 1)+1), textform.OneLine(Tr("%s", line)))
	}
	for _, warning := range j.warningTexts {
		Printf(w, "    warning: %s\n", textform.OneLine(Tr("%s", warning)))
	}
	if j.Trial != "" {
		Printf(w, "    trial: %s\n", j.trialText)
	}
}

func NewExplainer(cmd *cobra.Command, c *client.Client, subjects []*explain.Subject) (*explain.Explainer, error) {
	institutionNames, err := admin.LoadOpenings(InstitutionNamesFile(cmd))
	if err != nil {
		return nil, err
	}
	explainer, err := explain.New(cmd.Context(), c, institutionNames, subjects...)
	if err == nil {
		explainer.ReaderProfile = c.Profile()
	}
	return explainer, err
}

// ParseSubjects parses the --subject identifiers and hashes them, so that they can be compared with
// the hashed identifiers (tokens) in a draft.
func ParseSubjects(cmd *cobra.Command, c *client.Client, texts []string) (subjects []*explain.Subject, err error) {
	if len(texts) == 0 {
		return nil, nil
	}
	keys, err := c.FreshKeyring(cmd.Context())
	if err != nil {
		return nil, err
	}
	for _, text := range texts {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, Usagef("subject: %q is not in the form kind=value, such as merchant=0102/4711", text)
		}
		kind, err := ParseKind(name)
		if err != nil {
			return nil, Usagef("subject: %v", err)
		}
		subjectToken, err := keys.ListingToken(kind, value)
		if err != nil {
			return nil, Usagef("subject: %v", err)
		}
		subjects = append(subjects, &explain.Subject{Text: text, Asked: subjectToken}) // Asked is the token
	}
	return subjects, nil
}

// InstitutionNamesFile returns the path of the file that lists institution names.
func InstitutionNamesFile(cmd *cobra.Command) string {
	profile, _ := cmd.Flags().GetString("profile")
	return filepath.Join(filepath.Dir(profile), "openings.txt")
}
