//go:build browser

package console_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet/desktest"
)

// debianNginx is not on the PATH of most users.
const debianNginx = "/usr/sbin/nginx"

// nginxSettings leaves all buffers and limits at their defaults.
const nginxSettings = `daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
  access_log off;
  client_body_temp_path body;
  proxy_temp_path proxy;
  fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi;
  scgi_temp_path scgi;
  server {
    listen %s ssl;
    ssl_certificate %q;
    ssl_certificate_key %q;
    location / { proxy_pass https://%s; }
  }
}
`

// startNginx puts a reverse proxy in front of a desk that has not started yet.
func startNginx(t *testing.T, site *desktest.Site) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	site.Must(err)
	site.Must(free.Close())
	address, home := free.Addr().String(), t.TempDir()
	settings := fmt.Appendf(nil, nginxSettings, address, site.Config.TLS.Certificate, site.Config.TLS.Key, site.Config.People.Listen)
	site.Must(os.WriteFile(filepath.Join(home, "nginx.conf"), settings, 0o600))
	cmd := exec.CommandContext(t.Context(), debianNginx, "-p", home, "-c", "nginx.conf", "-e", "stderr")
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatalf("cannot start nginx: %v; run .ci/languages", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
	await.Condition(t, "nginx listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	site.Config.People.URL = "https://" + address
}
