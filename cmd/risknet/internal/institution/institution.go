// Package institution has the commands about membership: "risknet institution", "permit" and "network".
package institution

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

func NewInstitutionCommand() *cobra.Command {
	return cli.NewCommandGroup("institution", "List the network's institutions, and onboard new ones",
		newInstitutionListCommand(),
		newInstitutionRequestCommand(),
		newInstitutionApproveCommand(),
		newInstitutionJoinCommand(),
		cli.WithDraftFlag(newInstitutionAdvanceCommand()),
		cli.WithDraftFlag(newInstitutionSuspendCommand()),
		cli.WithDraftFlag(newInstitutionPurposesCommand()),
		cli.WithDraftFlag(newInstitutionStrikeCommand()),
		newInstitutionConformanceCommand(),
		cli.WithDraftFlag(newInstitutionAdmitCommand()),
		newInstitutionApplyCommand(),
		newInstitutionNamesCommand(),
		newInstitutionCodeCommand(),
	)
}

type institutionJSON struct {
	Reporter   string `json:"reporter"`
	Role       string `json:"role"`
	Keys       uint32 `json:"keys"`
	AdmittedAt string `json:"admitted_at"`
	Commitment string `json:"commitment"`
	Stage      string `json:"stage"`
	Purposes   string `json:"purposes"`
	Reported   uint64 `json:"reported"`
	Good       uint64 `json:"good"`
	Errors     uint64 `json:"errors"`
	Precision  uint32 `json:"precision"`
	Name       string `json:"name,omitempty"`
}

func newInstitutionListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the institutions of the network",
		Long: `Lists the institutions of the network. Each institution is shown by its reporter id, a pseudonym
of 32 hex digits, because the ledger does not store names.

The hub and the auditor also see the real names, if the file openings.txt is in the same directory
as their profile. A member sees its own name, and labels such as "institution C" for the others.

JSON: [{"reporter","role","keys","admitted_at","commitment","stage","purposes","reported","good",
"errors","precision","name"}]. "purposes" lists the permitted uses of the shared data, joined by
"+". "precision" rates how reliable the institution's reports are, from 0 to 1000. It is computed
from "good" and "errors", as docs/hub/policy.md explains.`,
		Example: "  risknet institution list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				list, err := c.Institutions(cmd.Context())
				if err != nil {
					return err
				}
				names, err := shared.ReporterNames(cmd, c)
				if err != nil {
					return err
				}
				out := []institutionJSON{}
				lines := []table.Row{}
				labels := names.Labels(list, c.Profile())
				header := table.Row{
					cli.Tr("{column}reporter"),
					cli.Tr("{institution column}role"),
					cli.Tr("{institution column}stage"),
					cli.Tr("{institution column}purposes"),
					cli.Tr("{institution column}reported"),
					cli.Tr("{institution column}errors"),
					cli.Tr("{institution column}keys"),
					cli.Tr("{institution column}entered"),
					cli.Tr("{institution column}name"),
				}
				for _, i := range list {
					out = append(out, institutionJSON{
						i.Reporter, i.Role, i.Keys, cli.TimeText(i.AdmittedAtMs), fmt.Sprintf("%x", i.Commitment), i.Stage,
						i.Purposes, i.Reported, i.Good, i.Errors, i.Precision, names[i.Reporter],
					})
					lines = append(lines, table.Row{
						i.Reporter, cli.GlossedInstitutionRoles.InLocale(i.Role), cli.GlossedStages.InLocale(i.Stage),
						cli.PurposeNames.JoinedLabels(i.Purposes), i.Reported, i.Errors, i.Keys,
						cli.TimeText(i.AdmittedAtMs), labels[i.Reporter],
					})
				}
				return cli.Emit(cmd, out, func(w io.Writer) {
					cli.PrintTable(w, header, lines)
				})
			})
		},
	}
}

type admittedInstitutionJSON struct {
	Name     string `json:"name"`
	Role     string `json:"role"`
	Reporter string `json:"reporter"`
	Salt     string `json:"salt"`
	Size     uint64 `json:"size"`
}

func newInstitutionAdmitCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "admit --name NAME --reporter-key FILE",
		Short: "Admit an institution at once, without the usual stages",
		Long: `Admits an institution and makes it live at once, without the usual stages of admission. It gets no
node and no certificate, so use this command for an institution that connects through a host. A
partner with its own node runs "risknet institution request" instead. Only the hub can admit an
institution. The command must be signed with the required number of hub keys (usually two).

The command prints the institution's reporter id (its pseudonym) and a random value, the salt.
Other members see only the reporter id. You need the salt to prove which name belongs to that id,
so keep the salt and show it only to the auditor.

JSON: {"name","role","reporter","salt","size"}.`,
		Example: "  risknet institution admit --name acme-pay --role member --reporter-key acme.key.pub",
		Args:    cobra.NoArgs,
	}
	name := cmd.Flags().String("name", "", "the institution's name; the ledger stores only a salted hash of it")
	roleName := cmd.Flags().String("role", "member", "the institution's role: member or auditor")
	files := cmd.Flags().StringArray("reporter-key", nil,
		"`file` with a public key (Ed25519, PEM) for signing the institution's reports; may be repeated")
	_ = cmd.MarkFlagRequired("name")
	_ = cmd.MarkFlagRequired("reporter-key")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		role, err := risk.ParseInstitutionRole(*roleName)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		admission := admin.Admission{Name: *name, Role: role}
		for _, path := range *files {
			key, err := client.PublicKeyFromPEMFile(path)
			if err != nil {
				return problem.Errorf("reporter-key: %w", err)
			}
			admission.Keys = append(admission.Keys, key)
		}
		return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			reporterAndSalt, receipt, err := admin.Admit(cmd.Context(), signer, admission)
			if _, isDraft := errors.AsType[*client.AddedToDraftError](err); err == nil || isDraft {
				cli.SaveOpening(cmd, client.NamedCommitmentOpening{CommitmentOpening: reporterAndSalt, Name: *name})
				cli.Note(cmd, "next: to read complaints and monthly figures, the institution creates a sealing key in its profile's directory: risknet key seal --out %s",
					problem.ShellQuote(keyfile.SealingName(*name)))
			}
			if err != nil {
				return cli.NewAdmissionDraftError(err, reporterAndSalt)
			}
			out := admittedInstitutionJSON{*name, role.String(), reporterAndSalt.Reporter.String(), fmt.Sprintf("%x", reporterAndSalt.Salt), receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "admitted %s as %s\nreporter: %s\nsalt:     %s  (keep it: you need it to prove the institution's name)\n",
					out.Name, cli.GlossedInstitutionRoles.Text(out.Role), out.Reporter, out.Salt)
			})
		})
	}
	return cmd
}

type nameJSON struct {
	Reporter string `json:"reporter"`
	Name     string `json:"name"`
	Role     string `json:"role"`
	Stage    string `json:"stage"` // stage of admission, from applied to live
}

func newInstitutionNamesCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "names",
		Short: "Show the real name behind each reporter id (hub and auditor only)",
		Long: `Shows the real name behind each reporter id. The ledger stores only a salted hash of each name.
The hub keeps the names in a file, and shares that file only with the auditor. The file has one
line for each institution, in the form "REPORTER SALT NAME".

This command reads the file and verifies each line against the ledger. The file is not sent
anywhere. The exit status is 1 if a name does not match its hash in the ledger.

To see names in the output of other commands too, save the file as openings.txt in the same
directory as your profile.

JSON: [{"reporter","name","role","stage"}]. "name" is empty if the name is not known.`,
		Example: "  risknet --profile hub.yaml institution names\n  risknet --profile auditor.yaml institution names --openings from-the-hub.txt",
		Args:    cobra.NoArgs,
	}
	cmd.Flags().StringVar(&file, "openings", "",
		"read the names from this `file` (default: openings.txt in the profile's directory)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		file := cmp.Or(file, cli.InstitutionNamesFile(cmd))
		if _, err := os.Stat(file); err != nil {
			return problem.Errorf("openings: %w; the hub maintains this file and shares it with the auditor", err)
		}
		institutionNames, err := admin.LoadOpenings(file)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			institutions, err := c.Institutions(cmd.Context())
			if err != nil {
				return err
			}
			out := []nameJSON{}
			rows := []table.Row{}
			for _, institution := range institutions {
				row := nameJSON{
					institution.Reporter,
					admin.InstitutionName(institutionNames, institution),
					institution.Role,
					institution.Stage,
				}
				out = append(out, row)
				rows = append(rows, table.Row{
					row.Reporter,
					row.Name,
					cli.GlossedInstitutionRoles.InLocale(row.Role),
					cli.GlossedStages.InLocale(row.Stage),
				})
			}
			header := append(cli.Columns("reporter"), cli.Tr("{institution}name"),
				cli.Tr("{institution}role"), cli.Tr("{institution}stage"))
			if err := cli.Emit(cmd, out, func(w io.Writer) { cli.PrintTable(w, header, rows) }); err != nil {
				return err
			}
			for _, nameEntry := range institutionNames {
				isKnown := slices.ContainsFunc(institutions, func(institution *apiv1.Institution) bool {
					return institution.Reporter == nameEntry.Reporter.String()
				})
				if !isKnown { // the institution's admission may still await signatures
					cli.Note(cmd, "institution %s (%s, according to the file) is not in the ledger yet",
						nameEntry.Reporter, textform.OneLine(nameEntry.Name))
					continue
				}
				if !slices.ContainsFunc(institutions, nameEntry.Matches) {
					return problem.Errorf("openings: %s says that %s is %q, but that name does not match its hash in the ledger; ask the hub",
						file, nameEntry.Reporter, textform.OneLine(nameEntry.Name))
				}
			}
			return nil
		})
	}
	return cmd
}
