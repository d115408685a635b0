//go:build browser

package console_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/risk"
)

// newApplicantKey creates an applicant's signing key and returns the paths of the private and
// public key files.
func (office *hubOffice) newApplicantKey() (key, public string) {
	office.t.Helper()
	key = filepath.Join(office.t.TempDir(), "reports.key")
	if _, err := client.NewSigningKey(key); err != nil {
		office.t.Fatal(err)
	}
	return key, key + ".pub"
}

// signAsApplicant signs the application file in place, on behalf of the applicant.
func (office *hubOffice) signAsApplicant(file, key, name string) (reporter string) {
	office.t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		office.t.Fatal(err)
	}
	application, _, err := admin.ParseApplication(text)
	if err != nil {
		office.t.Fatal(err)
	}
	privateKey, err := client.LoadSigningKey(key)
	if err == nil {
		err = application.Cosign(privateKey, admin.Admission{Name: name, Role: risk.RoleMember})
	}
	if err == nil {
		text, err = application.Text()
	}
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		office.t.Fatal(err)
	}
	return application.Reporter
}

// setReporter adds the reporter id to the configuration of member-1's node and restarts the node.
func (office *hubOffice) setReporter(reporter string) {
	office.t.Helper()
	office.network.mu.Lock()
	defer office.network.mu.Unlock()
	config := office.network.Plan.Nodes[1].Config
	text, err := os.ReadFile(config)
	if err == nil {
		err = os.WriteFile(config, fmt.Appendf(text, "\nreporter: %s\n", reporter), 0o600)
	}
	if err == nil {
		err = office.network.Kill("n2")
	}
	if err == nil {
		err = office.network.Start("n2")
	}
	if err == nil {
		err = office.network.AwaitReady(office.t.Context(), "n2")
	}
	if err != nil {
		office.t.Fatal(err)
	}
}

// stage returns an institution's admission stage. It uses the client of Ann, a hub employee.
func (office *hubOffice) stage(reporter string) string {
	office.t.Helper()
	institution, err := office.ann.FindInstitution(context.Background(), reporter)
	if err != nil {
		office.t.Fatal(err)
	}
	return institution.Stage
}
