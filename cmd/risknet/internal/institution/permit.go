package institution

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func NewPermitCommand() *cobra.Command {
	return cli.NewCommandGroup("permit", "Manage which acquirers may offer payment products, such as App payment",
		newPermitAskCommand(),
		newPermitGrantCommand(),
		newPermitRefuseCommand(),
		newPermitRevokeCommand(),
		newPermitListCommand(),
		newPermitCheckCommand(),
		cli.WithDraftFlag(newPermitProductCommand()),
	)
}

// permitJSON is an acquirer's permission to offer a payment product to its merchants.
type permitJSON struct {
	Product  string   `json:"product"`
	Acquirer string   `json:"acquirer"`
	Names    []string `json:"names,omitempty"`
	State    string   `json:"state"`
	Since    string   `json:"since"`
	Until    string   `json:"until,omitempty"`
	Reason   string   `json:"reason,omitempty"`
	NextStep string   `json:"way_out,omitempty"`

	lastDay string // in the local time zone
}

type productJSON struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Chinese string `json:"name_zh"`
}

type pendingRequestJSON struct {
	Product  string `json:"product"`
	Acquirer string `json:"acquirer"`
	From     string `json:"from"`
	At       string `json:"at"`
	Error    string `json:"error,omitempty"`
}

type permitsJSON struct {
	Products []productJSON        `json:"products"`
	Permits  []permitJSON         `json:"permits"`
	Waiting  []pendingRequestJSON `json:"waiting,omitempty"` // requests that the hub has not answered yet
}

func newPermitListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List which acquirers may offer which products",
		Long: `Lists which acquirers may offer which products to their merchants. Every institution can see these
permissions.

The output also shows requests that the hub has not decided yet. The hub sees all of these requests,
and a member sees only its own.

JSON: {"products":[{"id","name","name_zh"}],"permits":[{"product","acquirer","names","state",
"since","until","reason","way_out"}],"waiting":[{"product","acquirer","from","at"}]}.`,
		Example: "  risknet permit list\n  risknet permit list --product app\n  risknet permit list --acquirer 0102 -o json",
		Args:    cobra.NoArgs,
	}
	product := cmd.Flags().String("product", "", "show only the product with this `id`, such as app")
	acquirer := cmd.Flags().String("acquirer", "", "show only the acquirer with this institution `code` or registered name")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			var code string
			var err error
			if *acquirer != "" {
				if code, err = findAcquirer(cmd, c, *acquirer); err != nil {
					return err
				}
			}
			list, err := c.Permits(cmd.Context(), *product, code)
			if err != nil {
				return err
			}
			out := permitsJSON{Products: []productJSON{}, Permits: []permitJSON{}}
			for _, p := range list.Products {
				out.Products = append(out.Products, productJSON{p.Id, p.Name, p.NameZh})
			}
			for _, p := range list.Permits {
				out.Permits = append(out.Permits, newPermitJSON(p))
			}
			requests, err := loadPendingRequests(cmd, c)
			if err != nil {
				cli.Note(cmd, "warning: failed to load pending requests: %v", err)
			}
			for _, request := range requests {
				if (*product == "" || request.Product == *product) && (code == "" || request.Acquirer == code) {
					out.Waiting = append(out.Waiting, newPendingRequestJSON(&request))
				}
			}
			return cli.Emit(cmd, out, out.print)
		})
	}
	return cmd
}

// loadPendingRequests returns the permit requests that the hub has not answered.
// The hub sees all of them. A member sees only its own.
func loadPendingRequests(cmd *cobra.Command, c *client.Client) ([]client.WaitingPermit, error) {
	switch c.Profile().Role() {
	case identity.RoleHub:
		return c.WaitingPermits(cmd.Context())
	case identity.RoleMember:
		return c.AskedPermits(cmd.Context())
	}
	return nil, nil
}

func newPermitJSON(p *apiv1.Permit) permitJSON {
	out := permitJSON{
		Product:  p.Product,
		Acquirer: p.Acquirer,
		Names:    p.Names,
		State:    p.State,
		Since:    cli.TimeText(p.SinceMs),
		Until:    cli.TimeText(p.UntilMs),
		Reason:   p.Reason,
		NextStep: p.WayOut,
	}
	if p.UntilMs != 0 {
		out.lastDay = client.LastDay(p.UntilMs)
	}
	return out
}

func newPendingRequestJSON(request *client.WaitingPermit) pendingRequestJSON {
	out := pendingRequestJSON{
		Product:  request.Product,
		Acquirer: request.Acquirer,
		From:     request.Institution,
		At:       cli.TimeText(request.At),
	}
	if request.Err != nil {
		out.Error = request.Err.Error()
	}
	return out
}

func (out *permitsJSON) print(w io.Writer) {
	var rows []table.Row
	for _, p := range out.Permits {
		rows = append(rows, table.Row{
			p.Product,
			strings.Join(append([]string{p.Acquirer}, p.Names...), " = "),
			cli.PermitStateNames.PlainLabel(p.State),
			p.lastDay,
			p.Reason,
		})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("product", "acquirer", "state", "until", "reason"), rows)
	} else {
		fmt.Fprintln(w, cli.Tr("no permits found"))
	}
	for _, item := range out.Waiting {
		if item.Error != "" {
			cli.Printf(w, "waiting: unreadable request from %s: %s\n", textform.OneLine(item.From), item.Error)
			continue
		}
		cli.Printf(w, "waiting: %s requested %s for acquirer %s (%s)\n",
			textform.OneLine(item.From), item.Product, item.Acquirer, item.At)
	}
}

// findAcquirer resolves an acquirer's code or alias to its institution code.
func findAcquirer(cmd *cobra.Command, c *client.Client, name string) (string, error) {
	directory, err := c.InstitutionCodes(cmd.Context())
	if err != nil {
		return "", err
	}
	code, err := client.FindAcquirer(directory, name)
	if err != nil {
		return "", problem.Usage.Wrap(err)
	}
	return code, nil
}

type sentPermitRequestJSON struct {
	Product  string `json:"product"`
	Acquirer string `json:"acquirer"`
	Node     string `json:"node"`
}

func newPermitAskCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ask --product ID --acquirer CODE",
		Short: "Ask the hub for permission to offer a product, or for an extension",
		Long: `Asks the hub for permission to offer a product to your merchants, or to extend a permission that you
already have. Use "risknet permit list" to see the hub's decision.

The request is sent to the hub encrypted. It is not stored in the shared ledger, because other
members could then link your acquirer code to the pseudonym under which you report fraud.

JSON: {"product","acquirer","node"}. "node" is the hub's node that stores the request.`,
		Example: "  risknet permit ask --product app --acquirer 0102",
		Args:    cobra.NoArgs,
	}
	products, acquirers := addPermitFlags(cmd, false)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			code, err := findAcquirer(cmd, c, (*acquirers)[0])
			if err != nil {
				return err
			}
			nodeName, err := c.AskPermit(cmd.Context(), (*products)[0], code)
			if err != nil {
				return err
			}
			return cli.Emit(cmd, sentPermitRequestJSON{(*products)[0], code, nodeName}, func(w io.Writer) {
				cli.Printf(w, "the request is stored on the hub's node %s; to see the decision, run risknet permit list --acquirer %s\n", nodeName, code)
			})
		})
	}
	return cmd
}

// addPermitFlags adds the flags --product and --acquirer. If allowSeveral is true, each flag accepts
// several values.
func addPermitFlags(cmd *cobra.Command, allowSeveral bool) (products, acquirers *[]string) {
	listHint := ""
	if allowSeveral {
		listHint = "; separate several with commas"
	}
	products = cmd.Flags().StringSlice("product", nil,
		"`id` of the product: app, pay_score, palm or a product that the hub has added"+listHint+" (required)")
	acquirers = cmd.Flags().StringSlice("acquirer", nil,
		"the acquirer's institution `code`, such as 0102, or a name registered for that code"+listHint+" (required)")
	_ = cmd.MarkFlagRequired("product")
	_ = cmd.MarkFlagRequired("acquirer")
	previousPreRun := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		for name, list := range map[string][]string{"product": *products, "acquirer": *acquirers} {
			if len(list) == 0 || !allowSeveral && len(list) > 1 {
				return cli.Usagef("%s: specify one value", name)
			}
		}
		if previousPreRun != nil {
			return previousPreRun(cmd, args)
		}
		return nil
	}
	return products, acquirers
}

type permitChangesJSON struct {
	Changes []permitChangeJSON `json:"changes"`
	Size    uint64             `json:"size"` // ledger size after the changes
}

type permitChangeJSON struct {
	Product  string `json:"product"`
	Acquirer string `json:"acquirer"`
	Act      string `json:"act"`
	Until    string `json:"until,omitempty"`
	Reason   string `json:"reason,omitempty"`
	NextStep string `json:"way_out,omitempty"`
}

// applyPermitChange applies the same change to every combination of product and acquirer. It sends a
// single command, so the changes are atomic.
func applyPermitChange(cmd *cobra.Command, products, acquirers []string, template risk.PermitChange) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		var changes []risk.PermitChange
		for _, name := range acquirers {
			code, err := findAcquirer(cmd, c, name)
			if err != nil {
				return err
			}
			for _, product := range products {
				change := template
				change.Product, change.Acquirer = product, code
				changes = append(changes, change)
			}
		}
		return sendPermits(cmd, c, signer, changes)
	})
}

func sendPermits(cmd *cobra.Command, c *client.Client, signer *client.Author, changes []risk.PermitChange) error {
	receipt, err := decidePermits(cmd, c, signer, changes)
	if err != nil {
		return err
	}
	out := permitChangesJSON{Size: receipt.Leaf + 1}
	for _, item := range changes {
		row := permitChangeJSON{
			Product:  item.Product,
			Acquirer: item.Acquirer,
			Act:      item.Act.String(),
			Until:    cli.TimeText(item.Until),
		}
		if item.Reason != 0 {
			row.Reason = item.Reason.String()
			row.NextStep, _ = item.Reason.NextStep()
		}
		out.Changes = append(out.Changes, row)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		for i := range out.Changes {
			item := &out.Changes[i]
			nextStep := ""
			if reason := changes[i].Reason; reason != 0 {
				nextStep = cli.InLocale(reason.NextStep())
			}
			switch changes[i].Act {
			case risk.GrantPermit:
				cli.Printf(w, "granted %s to acquirer %s until %s\n",
					item.Product, item.Acquirer, client.LastDay(changes[i].Until))
			case risk.RefusePermit:
				cli.Printf(w, "declined the %s permit for acquirer %s; message to the acquirer: %s\n",
					item.Product, item.Acquirer, nextStep)
			default:
				cli.Printf(w, "revoked the %s permit for acquirer %s; message to the acquirer: %s\n",
					item.Product, item.Acquirer, nextStep)
			}
		}
	})
}

func decidePermits(cmd *cobra.Command, c *client.Client, signer *client.Author, changes []risk.PermitChange) (*apiv1.Receipt, error) {
	plan, err := usecase.DecidePermits{Changes: changes, Now: wallclock.Now()}.Plan(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	shared.NoteWarnings(cmd, plan.Warnings)
	receipt, warnings, err := plan.Apply(cmd.Context(), signer)
	shared.NoteWarnings(cmd, warnings)
	return receipt, err
}

func newPermitGrantCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "grant --product ID --acquirer CODE --until DATE",
		Short: "Allow an acquirer to offer a product until a given date (hub only)",
		Long: `Allows an acquirer to offer a product to its merchants. The permission expires automatically after
the date in --until. If the acquirer already has the permission, the command changes its end date.
This command needs a signature from one of the hub's keys.

JSON: {"changes":[{"product","acquirer","act","until"}],"size"}.`,
		Example: "  risknet --profile hub.yaml permit grant --product app --acquirer 0102 --until 2027-12-31\n" +
			"  risknet --profile hub.yaml permit grant --product app,pay_score --acquirer 0102,0103 --until 2027-12-31",
		Args: cobra.NoArgs,
	}
	products, acquirers := addPermitFlags(cmd, true)
	until := cmd.Flags().String("until", "",
		"last `date` on which the permission is valid, or the time when it ends; at most three years from now (required)")
	_ = cmd.MarkFlagRequired("until")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		end, err := client.ParseUntil(cli.ResolveFutureTime(*until, wallclock.Now()))
		if err != nil {
			return cli.Usagef("until: %v", err)
		}
		return applyPermitChange(cmd, *products, *acquirers, risk.PermitChange{Act: risk.GrantPermit, Until: end})
	}
	return cmd
}

// addReasonFlag adds --reason, which takes one of a fixed set of values.
func addReasonFlag(cmd *cobra.Command) *string {
	var names []string
	for _, r := range risk.PermitReasons() {
		names = append(names, r.String())
	}
	reason := cmd.Flags().String("reason", "", "reason to show to the acquirer, one of: "+strings.Join(names, ", ")+" (required)")
	_ = cmd.MarkFlagRequired("reason")
	_ = cmd.RegisterFlagCompletionFunc("reason", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	return reason
}

func newPermitRefuseCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "refuse --product ID --acquirer CODE --reason REASON",
		Short: "Refuse an acquirer's request to offer a product (hub only)",
		Long: `Refuses an acquirer's request for a new or extended permission. If the acquirer already has the
permission, it stays valid until its end date. To revoke it now, use "risknet permit revoke".

Choose the reason from the values listed under --reason. Free text is not allowed, because the
ledger keeps the reason forever. The acquirer sees the reason, with advice on what to do next.

JSON: {"changes":[{"product","acquirer","act","reason","way_out"}],"size"}. "way_out" tells the
acquirer what to do next.`,
		Example: "  risknet --profile hub.yaml permit refuse --product app --acquirer 0102 --reason tests_missing",
		Args:    cobra.NoArgs,
	}
	products, acquirers := addPermitFlags(cmd, true)
	reason := addReasonFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		parsedReason, err := risk.ParsePermitReason(*reason)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		return applyPermitChange(cmd, *products, *acquirers, risk.PermitChange{
			Act:    risk.RefusePermit,
			Reason: parsedReason,
		})
	}
	return cmd
}

func newPermitRevokeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "revoke --product ID --acquirer CODE --reason REASON",
		Short: "Immediately revoke an acquirer's permission to offer a product (hub only)",
		Long: `Immediately revokes an acquirer's permission to offer a product. If the active rules require this
permission, nodes may then stop payments to any of the acquirer's merchants. This command needs a
signature from one of the hub's keys.

JSON: {"changes":[{"product","acquirer","act","reason","way_out"}],"size"}. "way_out" tells the
acquirer what to do next.`,
		Example: "  risknet --profile hub.yaml permit revoke --product app --acquirer 0102 --reason fraud_too_high --yes",
		Args:    cobra.NoArgs,
	}
	products, acquirers := addPermitFlags(cmd, true)
	reason := addReasonFlag(cmd)
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		parsedReason, err := risk.ParsePermitReason(*reason)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		err = cli.Confirm(cmd, *yes, "The merchants of %s will no longer be allowed to use %s. Revoke the permission?",
			strings.Join(*acquirers, ", "), strings.Join(*products, ", "))
		if err != nil {
			return err
		}
		return applyPermitChange(cmd, *products, *acquirers, risk.PermitChange{
			Act:    risk.RevokePermit,
			Reason: parsedReason,
		})
	}
	return cmd
}

func newPermitProductCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "product ID --name NAME --name-zh 名称",
		Short: "Add or rename a product that acquirers can apply for (hub only)",
		Long: `Adds a product that acquirers can apply for, or renames a product that was added earlier. The
products app, pay_score and palm are built in.

A product can never be removed, so the command must be signed with the required number of hub keys
(usually two).

JSON: {"id","name","name_zh","size"}.`,
		Example: "  risknet --profile hub.yaml permit product mini_program --name 'Mini program' --name-zh 小程序",
		Args:    cobra.ExactArgs(1),
	}
	name := cmd.Flags().String("name", "", "English `name` of the product (required)")
	chinese := cmd.Flags().String("name-zh", "", "Chinese `name` of the product (required)")
	_ = cmd.MarkFlagRequired("name")
	_ = cmd.MarkFlagRequired("name-zh")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			receipt, err := signer.Do(cmd.Context(),
				&risk.SetProducts{Products: []risk.Product{{ID: args[0], Name: *name, Chinese: *chinese}}}, nil, nil)
			if err != nil {
				return err
			}
			out := struct {
				productJSON
				Size uint64 `json:"size"`
			}{productJSON{args[0], *name, *chinese}, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "acquirers can now apply for %s\n", out.ID) })
		})
	}
	return cmd
}

type permitCheckJSON struct {
	Allowed  bool   `json:"allowed"`
	Product  string `json:"product"`
	Reason   string `json:"reason"`
	Text     string `json:"text"`
	NextStep string `json:"way_out,omitempty"`
	Acquirer string `json:"acquirer,omitempty"`
	Until    string `json:"until,omitempty"`
	Advice   string `json:"advice"`
	Size     uint64 `json:"size"`
}

func newPermitCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check --product ID --subject merchant=CODE/NUMBER",
		Short: "Check whether a merchant may accept payments with a product",
		Long: `Checks whether a merchant may accept payments with a product, such as App payment. The answer is yes
if both of these are true:

  - The merchant's acquirer has permission to offer the product.
  - Fraud reports about the merchant do not lead to the advice hold_funds or deny.

If the answer is no, the output says why and what to do next.

JSON: {"allowed","product","reason","text","way_out","acquirer","until","advice","size"}. "reason"
is granted, unknown_acquirer, retired_acquirer, none (the hub has made no decision), refused,
revoked, expired or listed (the merchant has been reported).`,
		Example: "  risknet permit check --product app --subject merchant=0102/4711",
		Args:    cobra.NoArgs,
	}
	product := cmd.Flags().String("product", "", "`id` of the product, such as app (required)")
	subject := cmd.Flags().String("subject", "", "the merchant, as `merchant=CODE/NUMBER`, where CODE is the acquirer's code and NUMBER is the merchant number (required)")
	minSize := cmd.Flags().Uint64("min-size", 0, "wait until the node's ledger has at least this many entries before responding")
	_ = cmd.MarkFlagRequired("product")
	_ = cmd.MarkFlagRequired("subject")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		kind, value, _ := strings.Cut(*subject, "=")
		if strings.TrimPrefix(kind, "payee.") != risk.KindMerchant.String() || value == "" {
			return cli.Usagef("subject: %q is not a merchant; use the format merchant=0102/4711, where 0102 is the acquirer's code", *subject)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			answer, err := c.CheckPermit(cmd.Context(), *product, value, *minSize)
			if err != nil {
				return err
			}
			out := permitCheckJSON{
				answer.Allowed, *product, answer.Reason, answer.Text, answer.WayOut, answer.Acquirer,
				cli.TimeText(answer.UntilMs), answer.Advice, answer.Size,
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				text := cli.InLocale(out.Text, answer.TextZh)
				if out.Until != "" { // show the date in the local time zone
					text = strings.ReplaceAll(text, out.Until, client.LastDay(answer.UntilMs))
				}
				if out.Allowed {
					cli.Printf(w, "{permit}yes: %s\n", text)
				} else {
					cli.Printf(w, "{permit}no: %s\n", text)
				}
				if out.NextStep != "" {
					cli.Printf(w, "next step: %s\n", cli.InLocale(out.NextStep, answer.WayOutZh))
				}
			})
		})
	}
	return cmd
}

// listOrRevokePermits prints a suspended institution's remaining permits to offer payment products,
// or revokes them if revoke is true. Suspension alone does not revoke permits, because the ledger
// records the two under different names. A suspension uses the institution's pseudonym, and a
// permit uses its acquirer code, such as 0102.
func (o *advanceOptions) listOrRevokePermits(cmd *cobra.Command, revoke bool) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		code, products, err := client.PermittedProducts(cmd.Context(), c, institution.Name)
		if err != nil {
			return err
		}
		isShared := false
		if code != "" {
			if isShared, err = shared.IsCodeUsedByAnother(cmd, c, code, institution); err != nil {
				return err
			}
		}
		switch isCodeUnknown := code == ""; {
		case len(products) == 0:
			return nil
		case isShared:
			cli.Note(cmd, "the permits for code %s remain valid, because another institution also uses that code (for example, after a merger); to revoke them, run risknet permit revoke --acquirer %s", code, code)
			return nil
		case isCodeUnknown && revoke:
			return problem.Errorf("revoke-products: the institution is suspended, but no permits were revoked because %s is not in the directory of institution codes; find the permits with risknet permit list, then use risknet permit revoke",
				cmp.Or(institution.Name, institution.Reporter))
		case isCodeUnknown:
			cli.Note(cmd, "cannot look up permits because %s is not in the directory of institution codes; check risknet permit list and revoke any permits manually",
				cmp.Or(institution.Name, institution.Reporter))
			return nil
		case !revoke:
			cli.Note(cmd, "the institution with code %s still has permits for %s; to revoke them: risknet permit revoke --acquirer %s --product %s --reason %s",
				code, strings.Join(products, ", "), code, strings.Join(products, ","), risk.NotInStanding)
			return nil
		}
		var changes []risk.PermitChange
		for _, product := range products {
			changes = append(changes, risk.PermitChange{
				Product:  product,
				Acquirer: code,
				Act:      risk.RevokePermit,
				Reason:   risk.NotInStanding,
			})
		}
		signer, err := client.NewAuthor(cmd.Context(), c)
		if err != nil {
			return err
		}
		if _, err := decidePermits(cmd, c, signer, changes); err != nil {
			return problem.Errorf("revoke-products: the institution is suspended, but revoking its permits failed: %w", err)
		}
		cli.Note(cmd, "permits for %s were revoked for the institution with code %s", strings.Join(products, ", "), code)
		return nil
	})
}
