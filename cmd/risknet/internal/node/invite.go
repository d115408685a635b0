package node

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type inviteOptions struct {
	ca, caKey                 string
	terms                     enrol.Terms
	voter, inheritVoterStatus bool
	listen, advertise         string
	ttl                       time.Duration
	yes, replace              bool
	replaced                  *apiv1.Node   // the node being replaced, or nil
	nodes                     []*apiv1.Node // all nodes of the network
}

func newNodeInviteCommand() *cobra.Command {
	var o inviteOptions
	cmd := &cobra.Command{
		Use:   "invite --ca-key FILE --name NAME --institution NAME",
		Short: "Print a token for a new node, and wait for that node to join",
		Long: `Invite a new node to the network. The hub's operator runs this command on the machine that has the
hub's profile and the private key of the certificate authority (CA). Never run it on a machine that
runs a node.

Use this command for the hub's own voters, and for nodes of institutions that are members already.
A new partner runs "risknet institution request" instead.

The command prints a token and waits. Give the token to the operator of the new node, who passes it
to "risknet node join". The command then shows the new node's addresses and public key, and asks you
whether to accept the node. The token works only once, and only while this command is running. Keep
the token secret, like a password.

With --replace, the new node takes the place of the existing node with the same name. If the old node
was a voter and both nodes belong to the same institution, the new node also becomes a voter. To
prevent this, add --voter=false. Voters elect the leader and confirm new ledger entries.`,
		Example: "  risknet --profile hub.yaml node invite --ca ca.pem --ca-key ca.key --name n2 --institution hub --voter --listen 0.0.0.0:7000 --advertise hub.example:7000",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.inheritVoterStatus = !cmd.Flags().Changed("voter")
			return invite(cmd, o)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.ca, "ca", "", "`file` with the network's CA certificate (default: \"ca\" in the profile)")
	flags.StringVar(&o.caKey, "ca-key", "", "`file` with the CA's private key (required)")
	flags.StringVar(&o.terms.Name, "name", "", "name of the new node, such as n6 (required)")
	flags.StringVar(&o.terms.Institution, "institution", "", "name of the institution that runs the new node (required)")
	flags.BoolVar(&o.voter, "voter", false,
		"make the node a voter once it has copied the network's data (default with --replace: same as the old node)")
	flags.StringVar(&o.listen, "listen", "127.0.0.1:0", "`host:port` on which this command waits for the new node")
	flags.StringVar(&o.advertise, "advertise", "", "`host:port` that the new node connects to (default: the --listen address)")
	flags.DurationVar(&o.ttl, "ttl", 10*time.Minute, "how long the token is valid")
	flags.BoolVar(&o.yes, "yes", false, "accept the node that presents the token, without asking for confirmation")
	flags.BoolVar(&o.replace, "replace", false,
		"replace the existing node with the same name, for example because it was lost or failed to join")
	for _, name := range []string{"ca-key", "name", "institution"} {
		_ = cmd.MarkFlagRequired(name)
	}
	return cmd
}

type invitationTokenJSON struct {
	Token     string `json:"token"`
	ExpiresAt string `json:"expires_at"`
}

type acceptedNodeJSON struct {
	Name      string `json:"name"`
	Node      string `json:"node"`
	Confirmed bool   `json:"confirmed"`
}

func invite(cmd *cobra.Command, o inviteOptions) error {
	if !o.yes && !cli.IsTerminal(os.Stdin) {
		return cli.Usagef("yes: required when standard input is not a terminal; add --yes")
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		invitation, err := openInvitation(cmd, c, &o)
		if err != nil {
			return err
		}
		t := invitation.Token()
		err = cli.Emit(cmd, invitationTokenJSON{t.String(), cli.TimeText(t.Expires.UnixMilli())}, func(w io.Writer) { fmt.Fprintln(w, t) })
		if err != nil {
			return err
		}
		for _, change := range o.describeReplacement(nil) {
			cli.Note(cmd, "%s", change)
		}
		cli.Note(cmd, "waiting at %s for node %s of %s until %s; on the new node's machine, run:\n  risknet node join --token TOKEN --dir DIR --raft HOST:PORT --api HOST:PORT --http HOST:PORT",
			t.Address, o.terms.Name, o.terms.Institution, cli.TimeText(t.Expires.UnixMilli()))
		joined, err := invitation.Wait(cmd.Context())
		if err != nil && cmd.Context().Err() != nil {
			return problem.Errorf("canceled: no node was accepted; if a node was joining, invite it again with --replace")
		}
		if err != nil {
			return err
		}
		if !joined.Confirmed {
			cli.Note(cmd, "node %s is registered but did not confirm that it saved its files; if \"node join\" failed, invite the node again with --replace", o.terms.Name)
		}
		return cli.Emit(cmd, acceptedNodeJSON{o.terms.Name, joined.Node.String(), joined.Confirmed}, func(w io.Writer) {
			cli.Printf(w, "%s has joined as node %s\n", o.terms.Name, joined.Node)
		})
	})
}

// openInvitation validates the options against the network and starts listening for the new node.
func openInvitation(cmd *cobra.Command, c *client.Client, o *inviteOptions) (*enrol.Invitation, error) {
	o.ca = cmp.Or(o.ca, c.Profile().CA)
	authority, err := shared.ReadAuthority(o.ca, o.caKey)
	if err != nil {
		return nil, err
	}
	hub, err := enrol.NewHub(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	hub.Replace = o.replace
	reporter, err := shared.ReporterIfKnown(cmd, c, o.terms.Institution)
	if err != nil {
		return nil, err
	}
	hub.Reporter, _ = risk.ParseID(reporter) // empty if it is not known
	network, err := hub.Check(cmd.Context(), o.terms.Name)
	if err != nil {
		return nil, err
	}
	if err := hub.VerifyCA(authority, network); err != nil {
		return nil, err
	}
	records, err := c.Network(cmd.Context())
	if err != nil {
		return nil, err
	}
	o.nodes = records.Nodes
	o.findReplaced(records.Nodes)
	o.terms.Suffrage = risk.NonVoter
	if o.voter {
		o.terms.Suffrage = risk.Voter
	}
	isKnown, err := shared.IsKnownInstitution(cmd, c, o.terms.Institution)
	if err != nil {
		return nil, err
	}
	if !isKnown {
		cli.Note(cmd, "warning: %s is not a known institution. Its node would get the token key and every listing, but the invitation does not make it a member. A new partner runs \"risknet institution request\" instead. If it is a member already, check the spelling and openings.txt", o.terms.Institution)
	}
	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return nil, problem.Errorf("listen: %w; specify an unused address and port on this machine", err)
	}
	if o.advertise == "" {
		o.advertise = listener.Addr().String()
	}
	invitation, err := enrol.Open(enrol.Offer{Terms: o.terms, Network: network, Inviter: c.Profile().Institution,
		Authority: authority, Registrar: hub, Listener: listener, Advertise: o.advertise, TTL: o.ttl,
		Approve: func(ctx context.Context, r enrol.Request) error { return confirmJoinRequest(ctx, cmd, *o, r) },
		Issued:  func(cert []byte) { shared.SaveCertificateCopy(cmd, o.ca, cert) },
		Notice:  func(err error) { cli.Note(cmd, "an attempt to join failed: %v", err) }})
	if err != nil {
		listener.Close()
		return nil, err
	}
	return invitation, nil
}

// findReplaced finds the node to replace. If inheritVoterStatus is set and both nodes belong to the same
// institution, the new node inherits the old node's voter status.
func (o *inviteOptions) findReplaced(nodes []*apiv1.Node) {
	for _, n := range nodes {
		if o.replace && n.Name == o.terms.Name {
			o.replaced = n
			o.voter = o.voter || o.inheritVoterStatus && n.Institution == o.terms.Institution && n.Suffrage == risk.Voter.String()
		}
	}
}

// describeReplacement describes how the new node's voter status and institution differ from the old node's.
// If r is not nil, it also lists the addresses that change.
func (o *inviteOptions) describeReplacement(r *enrol.Request) []string {
	old := o.replaced
	if old == nil {
		return nil
	}
	hadVote := old.Suffrage == risk.Voter.String()
	voteText := cli.Tr("neither node is a voter")
	switch {
	case hadVote && o.voter:
		voteText = cli.Tr("the new node will also be a voter")
	case hadVote:
		voteText = cli.Tr("the old node was a voter, but the new node will NOT be")
	case o.voter:
		voteText = cli.Tr("the old node was not a voter, but the new node will be")
	}
	list := []string{cli.Tr("the existing node %s will be permanently replaced; %s", old.Name, voteText)}
	if old.Institution != o.terms.Institution {
		list = append(list, cli.Tr("the node's institution changes from %s to %s", old.Institution, o.terms.Institution))
	}
	if r == nil {
		return list
	}
	for _, address := range []struct{ name, before, now string }{
		{"raft", old.Raft, r.Raft},
		{"api", old.Api, r.API},
		{"http", old.Http, r.HTTP},
	} {
		if address.before != address.now {
			list = append(list, cli.Tr("the old %s address was %q", address.name, address.before))
		}
	}
	return list
}

// confirmJoinRequest shows a join request and asks the user whether to accept it. Strings from the request are
// quoted so that they cannot imitate or overwrite other lines. If ctx is canceled before the user
// answers, the goroutine that reads the answer leaks. That is harmless, because the program is about
// to exit.
func confirmJoinRequest(ctx context.Context, cmd *cobra.Command, o inviteOptions, r enrol.Request) error {
	cli.Note(cmd, "%s asks to join as %s of %s:\n  raft %q\n  api  %q\n  http %q\n  log key %x",
		r.From, o.terms.Name, o.terms.Institution, r.Raft, r.API, r.HTTP, r.LogKey.Bytes)
	for _, change := range o.describeReplacement(&r) {
		cli.Note(cmd, "  %s", change)
	}
	added := &apiv1.Node{Name: o.terms.Name, Institution: o.terms.Institution, Raft: r.Raft, Api: r.API, Suffrage: o.terms.Suffrage.String()}
	shared.NoteWarnings(cmd, usecase.NewNodeWarnings(o.nodes, added))
	// The log key is the new node's public key for signing its ledger. Both operators see it.
	question := cli.Tr("Does the new node's operator see the same log key, and are these addresses correct?")
	if o.replaced != nil {
		question = cli.Tr("Does the new node's operator see the same log key, are these addresses correct, and should the old node be replaced?")
	}
	answer := make(chan error, 1)
	go func() {
		answer <- cli.Confirm(cmd, o.yes, "%s", question)
	}()
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
