package renewal

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/env"
)

// newLoggedKeeper returns a Keeper without credentials, and the buffer that it logs to.
func newLoggedKeeper() (*Keeper, *bytes.Buffer) {
	log := &bytes.Buffer{}
	return New(&env.Env{Log: slog.New(slog.NewTextHandler(log, nil)), Now: time.Now}, nil, dialTCP), log
}

// A reload can fail because the files are being replaced, so the first failure raises no alarm. The
// second failure raises an alarm, and the third does not repeat it.
func TestUnusableFilesAreReportedOnce(t *testing.T) {
	ca, err := identity.NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	k, log := newLoggedKeeper()
	dir := t.TempDir()
	files := identity.Files{CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "tls.pem"), Key: filepath.Join(dir, "tls.key")}
	renew := func() {
		t.Helper()
		cert, key, err := ca.Issue(identity.Identity{Network: "net", Institution: "member", Role: identity.RoleNode, Name: "n1"}, []string{"127.0.0.1"}, time.Now())
		if err = errors.Join(err, os.WriteFile(files.Certificate, cert, 0o600), os.WriteFile(files.Key, key, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	renew()
	err = os.WriteFile(files.CA, ca.CertificatePEM(), 0o600)
	if err == nil {
		k.creds, err = identity.Load(files, onlyNodes)
	}
	if err = errors.Join(err, os.Truncate(files.Certificate, 0)); err != nil {
		t.Fatal(err)
	}
	certReloader := &reloader{}
	for i, want := range []int{0, 1, 1} {
		certReloader.reload(k)
		if got := strings.Count(log.String(), "cannot be used"); got != want {
			t.Errorf("after attempt %d: got %d alarms, want %d:\n%s", i+1, got, want, log)
		}
	}
	if k.creds.ReloadError.Load() == nil {
		t.Error("ReloadError is not set")
	}
	renew()
	certReloader.reload(k)
	if alarm := k.creds.ReloadError.Load(); alarm != nil {
		t.Errorf("got ReloadError %v after the repair, want nil", *alarm)
	}
	if !strings.Contains(log.String(), "reloaded the certificate files") {
		t.Errorf("repaired files are not in use:\n%s", log)
	}
}

func TestExpiringCertificateIsReportedOnceADay(t *testing.T) {
	ca, err := identity.NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	k, log := newLoggedKeeper()
	k.creds, _ = newCredentials(t, "n1", ca, ca)
	expiryReminder := &reminder{}
	for _, c := range []struct {
		untilExpiry time.Duration
		wantAlarms  int
	}{{31 * 24 * time.Hour, 0}, {30*24*time.Hour - time.Minute, 1}, {29*24*time.Hour + time.Hour, 1}, {28 * 24 * time.Hour, 2}, {-time.Hour, 3}} {
		k.Now = func() time.Time { return k.creds.Expires().Add(-c.untilExpiry) }
		expiryReminder.remind(k)
		if got := strings.Count(log.String(), "certificate ends"); got != c.wantAlarms {
			t.Errorf("%s before expiry: got %d alarms, want %d", c.untilExpiry, got, c.wantAlarms)
		}
	}
}
