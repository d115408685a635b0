package root

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commonFlags lists, for each command with more than ten flags, the five to ten that most people need.
// --help shows them first, in this order, and -h describes only them. They include those that the guide uses.
var commonFlags = map[string]string{
	"check":            "subject amount amount-decimal currency transaction-id channel phase fact file amounts",
	"decision list":    "transaction subject advice since rule limit",
	"decision outcome": "transaction decision file column time note",
	"decision report":  "file subject complete since code column strict dry-run yes",
	"inbox tail":       "follow all after names kind",
	"attest add":       "identity inspection subject transaction-id file note",
	"report close":     "file column currency amounts dry-run correct",
	"report earlier":   "file launched until column currency dry-run",
	"list add":         "kind code level expires note here only-here dry-run yes",
	"list import":      "kind code level expires note column only-here sync dry-run yes",
	"list find":        "kind code state reporter changed-since limit",
	"list lift":        "kind file reason note alone yes",
	"list undo":        "since dry-run note reporter yes",
	"list export":      "format kind code state reporter changed-since",
	"hold ask":         "partner amount-decimal currency code note file merchant since dry-run",
	"rules add":        "only-here id when advice reason shadow no-trial dry-run activate yes",
	"replay":           "column outcomes currency amounts zone institutions own-rules rules delay answers",
	"replay generate":  "seed days customers terminals large-merchants long-tail bursts-per-day cheating-merchants",
	"audit replay":     "at until check kind column institution",
}

// A flagSections holds the flags of a command for the two sections of its help.
type flagSections struct{ CommonFlags, OtherFlags *pflag.FlagSet }

// splitFlags returns nil if the command has no entry in commonFlags.
func splitFlags(cmd *cobra.Command) *flagSections {
	names := strings.Fields(commonFlags[pathBelowRoot(cmd)])
	if len(names) == 0 {
		return nil
	}
	common := pflag.NewFlagSet("common", pflag.ContinueOnError)
	common.SortFlags = false
	for _, name := range names {
		common.AddFlag(cmd.LocalFlags().Lookup(name))
	}
	other := pflag.NewFlagSet("other", pflag.ContinueOnError)
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains(names, flag.Name) {
			other.AddFlag(flag)
		}
	})
	return &flagSections{common, other}
}

// cobraFlagSection is the part of cobra's usage template that lists a command's own flags.
const cobraFlagSection = `Flags:
{{.LocalFlags.FlagUsages | trimTrailingWhitespaces}}`

const splitFlagSection = `{{with splitFlags .}}Common Flags:
{{.CommonFlags.FlagUsages | trimTrailingWhitespaces}}

Other Flags:
{{.OtherFlags.FlagUsages | trimTrailingWhitespaces}}{{else}}` + cobraFlagSection + `{{end}}`

func init() { cobra.AddTemplateFunc("splitFlags", splitFlags) }

func showCommonFlagsFirst(root *cobra.Command) {
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), cobraFlagSection, splitFlagSection, 1))
}

// pathBelowRoot returns the words that select a command, such as "list import".
func pathBelowRoot(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), "risknet ")
}
