package keys

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
)

type certificateRequestJSON struct {
	Request     string `json:"request"`
	Key         string `json:"key"`
	Fingerprint string `json:"fingerprint"`
}

type requestOptions struct {
	identity identity.Identity
	key, out string
}

func newCARequestCommand() *cobra.Command {
	var o requestOptions
	cmd := &cobra.Command{
		Use:   "request --institution NAME --name NAME --out DIR",
		Short: "Create a key and a certificate request for a program or person",
		Long: `Create a private key and a certificate request for a program or a person at your institution. They
are written to DIR as tls.key and request.pem. The command also prints the key's fingerprint.

Keep tls.key on this machine, and send request.pem to the hub. Tell the hub the fingerprint
separately, for example by telephone. The hub runs "risknet ca issue --request" and sends you a
certificate. Save the certificate in DIR as tls.pem.

To renew a certificate, pass its existing key with --key. Alternatively, generate a new key in
another directory, and then replace both tls.key and tls.pem. Programs that use the Go client load
the new files without a restart. If the key was stolen, you must generate a new key, because
revoking a certificate also blocks its key.

This command is not for nodes. A node gets its key and certificate with "risknet node join".`,
		Example: "  risknet ca request --institution acme --name teller --out teller\n" +
			"  risknet ca request --institution acme --name teller --key teller/tls.key --out teller",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, err := o.run()
			if err != nil {
				return err
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "created %s; send it to the hub, and keep %s secret on this machine\nkey fingerprint: %s\n",
					out.Request, out.Key, out.Fingerprint)
			})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.identity.Role, "role", identity.RoleMember,
		"role of the certificate's holder: "+strings.Join(requestableRoles, ", "))
	flags.StringVar(&o.identity.Institution, "institution", "", "name of your institution (required)")
	flags.StringVar(&o.identity.Name, "name", "", "name of the program or person (required)")
	flags.StringVar(&o.key, "key", "", "PEM `file` of an existing key (default: make a new key)")
	flags.StringVar(&o.out, "out", "", "write the files to this `directory` (required)")
	for _, name := range []string{"institution", "name", "out"} {
		_ = cmd.MarkFlagRequired(name)
	}
	_ = cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(requestableRoles, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// requestableRoles lists the roles allowed in a certificate request. The node role is excluded,
// because a node gets its certificate through an invitation, which also proves that it is joining
// the right network.
var requestableRoles = slices.DeleteFunc(slices.Clone(certificateRoles), func(role string) bool { return role == identity.RoleNode })

func (o *requestOptions) run() (certificateRequestJSON, error) {
	out := certificateRequestJSON{Request: filepath.Join(o.out, "request.pem"), Key: o.key}
	if err := validateIdentity(o.identity); err != nil {
		return out, problem.Usage.Wrap(err)
	}
	if err := os.MkdirAll(o.out, 0o700); err != nil {
		return out, fmt.Errorf("out: %w", err)
	}
	key, err := o.loadOrCreateKey(&out)
	if err != nil {
		return out, err
	}
	text, err := identity.NewRequest(o.identity, key)
	if err != nil {
		return out, fmt.Errorf("key: %w", err)
	}
	request, err := identity.ParseRequest(text) // the hub will parse the request in the same way
	if err != nil {
		return out, fmt.Errorf("key: %s %w", out.Key, err)
	}
	out.Fingerprint = risk.Hash(request.Fingerprint).String()
	return out, durable.Replacement{Mode: 0o644}.Write(out.Request, text)
}

// loadOrCreateKey loads the --key file, or generates a new key. It never overwrites a key, which
// might belong to a certificate in use.
func (o *requestOptions) loadOrCreateKey(out *certificateRequestJSON) (crypto.Signer, error) {
	if o.key != "" {
		key, err := identity.LoadKey(o.key)
		if err != nil {
			return nil, fmt.Errorf("key: %w", err)
		}
		return key, nil
	}
	out.Key = filepath.Join(o.out, "tls.key")
	if _, err := os.Lstat(out.Key); err == nil {
		return nil, problem.Errorf("out: %s exists, and a key is never overwritten; add --key %s to renew its certificate, or choose another directory to create a new key", out.Key, out.Key)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	text, err := identity.KeyPEM(key)
	if err != nil {
		return nil, err
	}
	return key, durable.ReplaceFile(out.Key, text)
}

// validateIdentity returns an error if id is not allowed in a certificate request.
func validateIdentity(id identity.Identity) error {
	switch {
	case id.Role == identity.RoleNode:
		return problem.Errorf("role: a node gets its certificate with an invitation (node invite, node join), not with a request")
	case !slices.Contains(requestableRoles, id.Role):
		return problem.Errorf("role: %q is not known; use %s", id.Role, strings.Join(requestableRoles, ", "))
	case !identity.IsName(id.Institution):
		return problem.Errorf("institution: %q is not a valid name; use only letters in any language, digits, dots, brackets, - and _", id.Institution)
	case !identity.IsName(id.Name):
		return problem.Errorf("name: %q is not a valid name; use only letters in any language, digits, dots, brackets, - and _", id.Name)
	}
	return nil
}

// certifyRequest issues a certificate for a request. Only the key and the confirmed identity are
// copied from the request.
func (o *IssueOptions) certifyRequest(cmd *cobra.Command, now time.Time) (issuedCertificateJSON, error) {
	if len(o.hosts) > 0 {
		return issuedCertificateJSON{}, cli.Usagef("host: applies only to node certificates, which are not issued by request")
	}
	text, err := settings.ReadFile(o.request, settings.MaxBytes) // an editor may have saved it in another encoding
	if err != nil {
		return issuedCertificateJSON{}, problem.Errorf("request: %w; specify the file written by ca request", err)
	}
	request, err := identity.ParseRequest(text)
	if err != nil {
		return issuedCertificateJSON{}, fmt.Errorf("request: %s %w", o.request, err)
	}
	if err := o.completeIdentity(request); err != nil {
		return issuedCertificateJSON{}, err
	}
	authority, err := shared.ReadAuthority(o.CA, o.CAKey)
	if err != nil {
		return issuedCertificateJSON{}, err
	}
	o.Identity.Network = authority.Network()
	err = cli.Confirm(cmd, o.yes, "The holder of the key with fingerprint %s will act as %s. Check that %s gave you the same fingerprint. Issue the certificate?",
		risk.Hash(request.Fingerprint), o.Identity, o.Identity.Institution)
	if err != nil {
		return issuedCertificateJSON{}, err
	}
	cert, err := authority.Certify(request.Key, o.Identity, nil, now)
	if err == nil {
		err = o.verifyNotRevoked(cmd, request.Fingerprint)
	}
	if err != nil {
		return issuedCertificateJSON{}, err
	}
	return o.write(cmd, cert, nil, now)
}

// completeIdentity merges the identity from the flags with the identity from the request. Either
// may omit a field, but they must not conflict. The hub and auditor roles can access every
// institution's data, so they must be confirmed with --role.
func (o *IssueOptions) completeIdentity(request *identity.Request) error {
	hasRoleFlag := o.Identity.Role != ""
	for _, field := range []struct {
		flag, requested string
		value           *string
	}{
		{"role", request.Role, &o.Identity.Role},
		{"institution", request.Institution, &o.Identity.Institution},
		{"name", request.Name, &o.Identity.Name},
	} {
		switch {
		case *field.value == "":
			*field.value = field.requested
		case field.requested != "" && field.requested != *field.value:
			return problem.Errorf("request: %s asks for the %s %q, but --%s is %q; correct the flag, or ask for a new request",
				o.request, field.flag, field.requested, field.flag, *field.value)
		}
		if *field.value == "" {
			return cli.Usagef("%s: required, because the request does not contain it; add --%s", field.flag, field.flag)
		}
	}
	if err := validateIdentity(o.Identity); err != nil {
		return fmt.Errorf("request: %s: %w", o.request, err)
	}
	if role := o.Identity.Role; !hasRoleFlag && (role == identity.RoleHub || role == identity.RoleAuditor) {
		return problem.Errorf("request: %s asks for the role %s, which has access to every institution; if that is intended, add --role %s",
			o.request, role, role)
	}
	return nil
}

// verifyNotRevoked returns an error if the key was revoked, since nodes would reject its
// certificate. The check is best effort, because the CA's machine may be offline: it is skipped if
// there is no profile or no node answers.
func (o *IssueOptions) verifyNotRevoked(cmd *cobra.Command, key identity.Fingerprint) error {
	if path, _ := cmd.Flags().GetString("profile"); path == "" {
		return nil
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), 5*time.Second)
		defer cancel()
		revoked, err := c.Revocations(ctx)
		if err != nil {
			cli.Note(cmd, "could not check whether this key was revoked: %v", err)
			return nil
		}
		for _, r := range revoked {
			if bytes.Equal(r.Fingerprint, key[:]) {
				return problem.Errorf("request: the key in %s was revoked, so every node would reject its certificate; ask for a request with a new key", o.request)
			}
		}
		return nil
	})
}
