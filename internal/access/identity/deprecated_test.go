package identity

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"
)

// Programs written for v0.2.0 set Ends and Over, and later programs set EndsAt and HasExpired.
func TestCertificateErrorCanBeBuiltWithEitherNames(t *testing.T) {
	endsAt := time.Date(2027, 3, 4, 5, 6, 7, 0, time.UTC)
	const ends, ended = "tls.pem ends at 2027-03-04T05:06:07Z", "tls.pem ended at 2027-03-04T05:06:07Z"
	const endsInChinese, endedInChinese = "即将到期（2027-03-04）", "已过期"
	for name, c := range map[string]struct {
		err              CertificateError
		english, chinese string
	}{
		"old names, expires soon": {CertificateError{Ends: endsAt}, ends, endsInChinese},
		"new names, expires soon": {CertificateError{EndsAt: endsAt}, ends, endsInChinese},
		"old names, expired":      {CertificateError{Ends: endsAt, Over: true}, ended, endedInChinese},
		"new names, expired":      {CertificateError{EndsAt: endsAt, HasExpired: true}, ended, endedInChinese},
		"one name of each":        {CertificateError{Ends: endsAt, HasExpired: true}, ended, endedInChinese},
	} {
		t.Run(name, func(t *testing.T) {
			c.err.File = "tls.pem"
			if got := c.err.Error(); !strings.Contains(got, c.english) {
				t.Errorf("got %q, want %q", got, c.english)
			}
			if got := c.err.Chinese(); !strings.Contains(got, c.chinese) {
				t.Errorf("got %q, want %q", got, c.chinese)
			}
		})
	}
}

func TestFollowedConnectionIsClosedWhenPeerIsRevoked(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	raw, err := net.Dial("tcp", startEchoServer(t, server).address)
	if err != nil {
		t.Fatal(err)
	}
	followed := client.Follow(raw)
	config := client.ClientTLS(followed)
	config.ServerName = "127.0.0.1"
	conn := tls.Client(followed, config)
	defer conn.Close()
	if err := ping(conn); err != nil {
		t.Fatal(err)
	}
	if count := client.Revoke(revokedSet(server.Leaf())); count != 1 {
		t.Errorf("%d connections were closed, want 1", count)
	}
	requireClosed(t, conn)
}
