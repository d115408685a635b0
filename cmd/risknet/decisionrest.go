package main

import (
	"cmp"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// restJSON is the output of `decision rest`: the blacklist entries (listings) that this institution
// reports as clean.
//
// A terminal or shop is blacklisted if stolen cards were used there. Once enough institutions
// report that later payments there were legitimate, its listings "rest": they stop no payments
// until the next fraud is reported.
type restJSON struct {
	Listings []string `json:"listings"`
	Statuses []string `json:"statuses"` // "noted" or "unchanged" per listing; empty with --dry-run
}

func newReportCleanPlacesCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "rest", Short: "Report listed terminals and shops where payments are legitimate again",
		Long: `Finds terminals and shops that are listed because stolen cards were used there (code 44), and
where your customers' payments are legitimate again. It reports them to the network. The setting
"rest" in the network's policy says how many institutions must report a place. Its listings then
stop no payments until the next fraud is reported.

A payment counts as legitimate if it passed after an identity check (see attest add), or if its
outcome is confirmed_good. An approved payment also counts if nobody has disputed it for long
enough. That period is the time in which you learn of 90% of your frauds. So record the outcomes
first (see decision outcome). The payer must have ten earlier payments, and must have paid at least
half of their mean amount. The network learns nothing about the payments, not even how many there
were.

Run the command every night. Repeating a report changes nothing.`,
		Example: "  risknet decision rest\n  risknet decision rest --dry-run", Args: cobra.NoArgs}
	dryRun := cmd.Flags().Bool("dry-run", false, "show the listings, and send nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *dryRun {
			return withNode(cmd, func(c *client.Client) error { return reportCleanPlaces(cmd, c, nil) })
		}
		return withAuthor(cmd, func(c *client.Client, signer *client.Author) error { return reportCleanPlaces(cmd, c, signer) })
	}
	return cmd
}

// reportCleanPlaces finds the listed terminals and shops where recent payments were legitimate. If
// signer is not nil, it reports them to the network.
func reportCleanPlaces(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	policy, err := c.Policy(cmd.Context())
	if err != nil {
		return err
	}
	if policy.RestThreshold == 0 {
		return bilingual.Errorf("当前共享策略未设置 rest，案件不会转入静止；清算机构可用 risknet policy set 设置",
			"rest: is 0 in the network's policy, so no case rests; the hub can set it with risknet policy set")
	}
	reporter, err := risk.ParseID(c.Profile().Reporter)
	if err != nil {
		return bilingualUsage("配置文件中没有本机构的报送编号，编号见 institution list", "reporter: is missing in the profile; add your reporting id from institution list")
	}
	ids, err := c.CleanPlaces(cmd.Context(), reporter, wallclock.Now())
	if err != nil {
		return err
	}
	out := restJSON{Listings: []string{}, Statuses: []string{}}
	for _, id := range ids {
		out.Listings = append(out.Listings, id.String())
	}
	if signer != nil && len(ids) > 0 {
		receipts, err := client.SendInCommands(ids, risk.MaxItems, func(batch []risk.ListingID) (*apiv1.Receipt, error) {
			return client.SendFinding(cmd.Context(), signer, risk.FoundClean, batch...)
		}, func(int) {})
		if err != nil {
			return err
		}
		for _, outcome := range receipts.Outcomes {
			out.Statuses = append(out.Statuses, cmp.Or(outcome.Refusal, outcome.Status))
		}
	}
	return emit(cmd, out, out.print)
}

func (j *restJSON) print(w io.Writer) {
	for i, id := range j.Listings {
		status := inLocale("would be reported", "待报送")
		if len(j.Statuses) > 0 {
			status = j.Statuses[i]
		}
		fmt.Fprintf(w, "%s: %s\n", id, status)
	}
	fmt.Fprintln(w, inLocale("payments are legitimate again at the terminals and shops of "+countText(len(j.Listings), "listing"), "交易已恢复正常的场所涉及名单记录 "+formatCount(len(j.Listings))+" 条"))
}
