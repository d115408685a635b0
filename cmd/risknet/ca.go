package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node"
)

func newCACommand() *cobra.Command {
	return cli.NewCommandGroup("ca", "Request, issue and revoke certificates, and renew the network's certificate authority (CA)",
		newCAIssueCommand(), newCARequestCommand(), newCARevokeCommand(), newCreateCACommand())
}

type issuedCertificateJSON struct {
	Certificate string `json:"certificate"`
	Key         string `json:"key,omitempty"`
	Identity    string `json:"identity"`
	Until       string `json:"until"`
}

type issueOptions struct {
	ca, caKey, out string
	identity       node.Identity
	hosts          []string
	request        string
	yes            bool
}

func newCAIssueCommand() *cobra.Command {
	var o issueOptions
	cmd := &cobra.Command{
		Use:   "issue --request FILE --out DIR | --role ROLE --institution NAME --name NAME --out DIR",
		Short: "Issue a certificate, valid for a year",
		Long: `Issue a certificate that is valid for a year, and write it to DIR as tls.pem.

With --request, the certificate is issued for a request file made by "risknet ca request", so the
private key never leaves its holder. The role, institution and name are taken from the request. If
the request lacks any of them, pass --role, --institution or --name. These flags must not
contradict the request. The command shows the fingerprint of the key and asks for confirmation.
Confirm only if the requester has told you the same fingerprint.

Without --request, the command also makes a new private key, and writes it to DIR as tls.key. For a
node's certificate, pass --host for every host name and IP address at which others reach the node.
When you replace these files, a running node loads them within seconds, without a restart. The old
certificate stays valid until it expires or is revoked.

A copy of each certificate, without its key, is saved in the directory "issued" next to the CA's
certificate. "risknet ca revoke --institution" uses these copies to find an institution's
certificates.`,
		Example: "  risknet ca issue --ca ca.pem --ca-key ca.key --request teller.csr --institution acme --out teller\n" +
			"  risknet ca issue --ca ca.pem --ca-key ca.key --role node --institution acme --name n2 --host 192.0.2.7 --out /etc/risknet\n" +
			"  risknet ca issue --ca ca.pem --ca-key ca.key --role member --institution acme --name teller --out teller",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, err := o.run(cmd, time.Now())
			if err != nil {
				return err
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				files := out.Certificate
				if out.Key != "" {
					files += cli.Tr(" and ") + out.Key
				}
				cli.Printf(w, "issued %s to %s, valid until %s\n", files, out.Identity, out.Until)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.ca, "ca", "ca.pem", "the CA's certificate `file`")
	flags.StringVar(&o.caKey, "ca-key", "ca.key", "the CA's private key `file`")
	flags.StringVar(&o.request, "request", "", "certificate request `file`, made with \"risknet ca request\" or openssl")
	flags.BoolVar(&o.yes, "yes", false, "with --request: do not ask to confirm the key's fingerprint")
	flags.StringVar(&o.identity.Role, "role", "", "role of the certificate's holder: "+strings.Join(certificateRoles, ", ")+" (required without --request)")
	flags.StringVar(&o.identity.Institution, "institution", "", "institution of the certificate's holder (required without --request)")
	flags.StringVar(&o.identity.Name, "name", "", "name of the node, program or person (required without --request)")
	flags.StringArrayVar(&o.hosts, "host", nil, "host `name` or IP address at which others reach the node, without a port; may be repeated")
	flags.StringVar(&o.out, "out", "", "write the files to this `directory` (required)")
	_ = cmd.MarkFlagRequired("out")
	_ = cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(certificateRoles, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

var certificateRoles = []string{node.RoleNode, node.RoleHub, node.RoleMember, node.RoleAuditor, node.RoleOperator}

func (o *issueOptions) validate() error {
	switch {
	case !slices.Contains(certificateRoles, o.identity.Role):
		return cli.Usagef("role: %q is not known; use %s", o.identity.Role, strings.Join(certificateRoles, ", "))
	case !node.IsName(o.identity.Institution):
		return cli.Usagef("institution: %q is not a valid name; use only letters in any language, digits, dots, brackets, - and _", o.identity.Institution)
	case !node.IsName(o.identity.Name):
		return cli.Usagef("name: %q is not a valid name; use only letters in any language, digits, dots, brackets, - and _", o.identity.Name)
	case o.identity.Role == node.RoleNode && len(o.hosts) == 0:
		return cli.Usagef("host: is missing; a node's certificate must contain the node's host name or IP address, so use --host")
	}
	for _, host := range o.hosts {
		if _, _, err := net.SplitHostPort(host); err == nil || host == "" {
			return cli.Usagef("host: %q is invalid; use a host name or IP address without a port", host)
		}
	}
	return nil
}

// run issues a certificate for the key of a request, or for a new key.
func (o *issueOptions) run(cmd *cobra.Command, now time.Time) (issuedCertificateJSON, error) {
	if o.request != "" {
		return o.certifyRequest(cmd, now)
	}
	for _, name := range []string{"role", "institution", "name"} {
		_ = cmd.MarkFlagRequired(name)
	}
	if err := cli.MissingFlagsError(cmd); err != nil {
		return issuedCertificateJSON{}, err
	}
	if err := o.validate(); err != nil {
		return issuedCertificateJSON{}, err
	}
	return o.issue(cmd, now)
}

// issue generates a key and issues a certificate for it.
func (o *issueOptions) issue(cmd *cobra.Command, now time.Time) (issuedCertificateJSON, error) {
	authority, err := shared.ReadAuthority(o.ca, o.caKey)
	if err != nil {
		return issuedCertificateJSON{}, err
	}
	o.identity.Network = authority.Network()
	cert, key, err := authority.Issue(o.identity, o.hosts, now)
	if err != nil {
		return issuedCertificateJSON{}, err
	}
	return o.write(cmd, cert, key, now)
}

// write saves the certificate, and the key unless it is nil.
func (o *issueOptions) write(cmd *cobra.Command, cert, key []byte, now time.Time) (issuedCertificateJSON, error) {
	out := issuedCertificateJSON{Certificate: filepath.Join(o.out, "tls.pem"), Identity: o.identity.String(), Until: now.AddDate(1, 0, 0).UTC().Format(time.DateOnly)}
	if err := os.MkdirAll(o.out, 0o700); err != nil {
		return out, fmt.Errorf("out: %w", err)
	}
	shared.SaveCertificateCopy(cmd, o.ca, cert)
	// If the program crashes between the two writes, the key and the certificate do not match. The node
	// reports the mismatch at startup, and the user can rerun the command.
	if key != nil {
		out.Key = filepath.Join(o.out, "tls.key")
		if err := durable.ReplaceFile(out.Key, key); err != nil {
			return out, err
		}
	}
	return out, durable.Replacement{Mode: 0o644}.Write(out.Certificate, cert)
}
