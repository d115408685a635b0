package decision

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

type watchedSubjectsJSON struct {
	Watched uint64 `json:"watched"`
	Kind    string `json:"kind"` // several kinds are separated by commas

	OtherKinds []string `json:"other_kinds,omitempty"` // in the file, but not named with --kind

	LinkQuestions []*shared.LinkJSON `json:"questions,omitempty"` // merchants that may belong to a case
}

func (j *watchedSubjectsJSON) print(w io.Writer) {
	cli.Printf(w, "%s watched\n", i18n.Count(int(j.Watched), "subject"))
	for _, line := range shared.LinkQuestionLines(j.LinkQuestions) {
		fmt.Fprintln(w, line)
	}
}

func newInboxWatchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "watch FILE --kind KIND",
		Short: "Register your merchants, to get an inbox entry when any of them is listed",
		Long: `Register your merchants or other customers. You then get an inbox entry when a customer is listed,
and when its listing is suspended or ends. FILE has one identifier per line or is a table, as for
"risknet list import".

The file replaces all identifiers of the same kind that you registered before, so pass the complete
list each time. An empty file changes nothing. A file with an invalid line is refused; to skip such
lines, use --partial.

Your node receives only hashes of the identifiers, and does not send them to other institutions.
A watch outlasts one rotation of the token key (the key for hashing identifiers). The hub tells
you if you must register your customers again.

To hear when a merchant's owner is listed, name several kinds, such as --kind
merchant,company,person,account. Each kind needs a column of its own, and replaces your earlier list
of that kind.

A table of merchants can also have a column of credit codes (company registration numbers). If a
merchant's credit code was reported under a different merchant number, your inbox asks you whether
it is the same merchant. See "risknet link list --help".`,
		Example: "  risknet inbox watch merchants.txt --kind merchant\n  risknet inbox watch merchants.csv --kind merchant,company,person,account\n  risknet inbox watch customers.csv --kind phone --column 客户电话=phone\n  risknet inbox watch --none --kind phone",
		Args:    cobra.MaximumNArgs(1),
	}
	fileFlags := shared.AddCustomerFileFlags(cmd, "kinds of the identifiers, separated by commas")
	partial := cmd.Flags().Bool("partial", false, "skip invalid lines, and register the identifiers in the other lines")
	none := cmd.Flags().Bool("none", false, "stop watching all identifiers of the selected --kind; use this flag instead of FILE")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *none == (len(args) == 1) {
			return cli.Usagef("file: required; specify a file of identifiers, or use --none without a file to stop watching this kind")
		}
		kinds, err := fileFlags.Kinds()
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			out := &watchedSubjectsJSON{}
			if *none {
				return out.replace(cmd, c, kinds, nil)
			}
			lists, otherKinds, err := fileFlags.ReadWatched(cmd, c, args[0], kinds)
			if err != nil {
				return err
			}
			for _, kind := range kinds {
				customers := lists[kind]
				if customers.ErrorCount > 0 && !*partial {
					return problem.Errorf("file: %s of %s cannot be read, so nothing was changed: %s; correct the file, or add --partial to watch the rest",
						i18n.Count(customers.ErrorCount, "line"), args[0], customers.ErrorSummary())
				}
				customers.NoteSkippedLines(cmd, args[0])
			}
			out.OtherKinds = otherKinds
			return out.replace(cmd, c, kinds, lists)
		})
	}
	return cmd
}

// replace watches the list of each kind, and prints the result. A kind without a list is no longer watched.
func (j *watchedSubjectsJSON) replace(cmd *cobra.Command, c *client.Client, kinds []risk.Kind, lists map[risk.Kind]*shared.CustomerList) error {
	var names []string
	for _, kind := range kinds {
		customers := cmp.Or(lists[kind], &shared.CustomerList{})
		count, err := c.WatchTokens(cmd.Context(), kind, customers.Tokens)
		if err == nil && kind == risk.KindMerchant {
			j.LinkQuestions, err = customers.WatchCreditCodes(cmd, c)
		}
		if err != nil {
			if len(names) > 0 {
				cli.Note(cmd, "only these kinds were replaced: %s", j.Kind)
			}
			return err
		}
		names = append(names, kind.String())
		j.Watched, j.Kind = j.Watched+count, strings.Join(names, ",")
	}
	if others := strings.Join(j.OtherKinds, ","); others != "" {
		cli.Note(cmd, "the file's other kinds are left out: %s; to watch them too, use --kind %s, which replaces your earlier lists of these kinds", others, j.Kind+","+others)
	}
	return cli.Emit(cmd, j, j.print)
}
