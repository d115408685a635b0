//go:build browser

package console_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/console/desk/signin"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet/desktest"
)

// keycloakRealm is set up as docs/deploy/desk.md says. Each password is the user's name.
func keycloakRealm(site *desktest.Site) []byte {
	type object = map[string]any
	var users []object
	allGroups := []object{
		{"name": "viewers"}, {"name": "officers"}, {"name": "approvers"},
		{"name": "any-branch", "subGroups": []object{{"name": "approvers"}}},
	}
	manyGroups := desktest.ManyGroups(60)
	for _, name := range manyGroups {
		allGroups = append(allGroups, object{"name": name})
	}
	for name, groups := range map[string][]string{
		"vera": {"viewers", "/any-branch/approvers"}, "olga": append(manyGroups, "officers"),
		"bodo": {"officers", "approvers"}, "arno": {"approvers"},
	} {
		users = append(users, object{
			"username": name, "firstName": name, "lastName": "Test", "email": name + "@bank.example", "enabled": true, "groups": groups,
			"credentials": []object{{"type": "password", "value": name}},
		})
	}
	realm, _ := json.Marshal(object{
		"realm": "bank", "enabled": true, "revokeRefreshToken": true, "users": users,
		"groups": allGroups,
		"clients": []object{{
			"clientId": site.Provider.ClientID, "secret": site.Provider.ClientSecret,
			"redirectUris": []string{site.Config.People.URL + signin.CallbackPath},
			"attributes":   object{"pkce.code.challenge.method": "S256"},
			"protocolMappers": []object{{
				"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
				"config": object{"claim.name": "groups", "full.path": "true", "id.token.claim": "true"},
			}},
		}},
	})
	return realm
}

// startKeycloak returns the issuer. Its host differs from the desk's, so that a sign-in crosses sites.
func startKeycloak(t *testing.T, site *desktest.Site) string {
	archives, _ := filepath.Glob("testdata/keycloak/*.tar.gz")
	if len(archives) == 0 {
		t.Fatal("Keycloak is missing; run .ci/languages")
	}
	home := t.TempDir()
	site.Must(exec.Command("tar", "-xf", archives[0], "-C", home, "--strip-components=1").Run())
	site.Must(os.MkdirAll(filepath.Join(home, "data/import"), 0o700))
	site.Must(os.WriteFile(filepath.Join(home, "data/import/bank-realm.json"), keycloakRealm(site), 0o600))
	free, err := net.Listen("tcp", "127.0.0.2:0")
	site.Must(err)
	site.Must(free.Close())
	cmd := exec.Command(filepath.Join(home, "bin/kc.sh"), "start-dev", "--import-realm", "--db=dev-mem",
		"--http-host=127.0.0.2", fmt.Sprint("--http-port=", free.Addr().(*net.TCPAddr).Port))
	cmd.Env = append(os.Environ(), "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1") // starts in half the time
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	site.Must(cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
	issuer := "http://" + free.Addr().String() + "/realms/bank"
	await.Condition(t, "Keycloak answers", func() bool {
		response, err := http.Get(issuer)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
	return issuer
}

// startDeskBrowser starts a browser that also reaches the provider's host.
func startDeskBrowser(t *testing.T) *testBrowser {
	return startBrowser(t, "en", chromedp.IgnoreCertErrors, chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.*"))
}

func TestTeamSignsInAtKeycloak(t *testing.T) {
	site := desktest.New(t)
	_, err := reportBadMerchant(t, site.Network)
	site.Must(err)
	startNginx(t, site)
	site.Config.People.Roles = desk.Roles{Viewer: []string{"/viewers"}, Officer: []string{"/officers"}, Approver: []string{"/approvers"}}
	site.Config.People.OIDC.Issuer, site.Config.People.OIDC.Scopes = startKeycloak(t, site), []string{"profile"}
	site.Start()
	chrome := startDeskBrowser(t)
	press := func(selector string, keys ...string) {
		t.Helper()
		chrome.focusElement(selector)
		chrome.pressKeys(keys...)
	}
	signIn := func(name, address string) {
		t.Helper()
		chrome.run(chromedp.Navigate(address))
		chrome.wantShown("keycloak", "#kc-login")
		press("#password", name)
		press("#username", name, kb.Enter)
		chrome.checkPage(name, ".person", name+" Test ("+name+")")
		site.Later(site.Config.People.OIDC.Recheck) // the next page asks for the groups again
	}
	signOut := func() {
		t.Helper()
		press(".person button", kb.Enter)
		chrome.wantShown("signed-out", "#kc-page-title", "logged out")
	}
	isOffered := func(selector string) bool {
		return readPage(chrome, chromedp.Evaluate[bool](fmt.Sprintf("!!document.querySelector(%q)?.checkVisibility()", selector)))
	}
	exceptions, proposal := site.Config.People.URL+"/desk/exceptions", ""

	signIn("vera", exceptions)
	if isOffered("#comment") {
		t.Error("a viewer is offered the form for an exception")
	}
	if !strings.Contains(site.Trail(), `(vera)","act":"sign_in","step":"done","details":{"roles":"viewer"}`) {
		t.Error("a group of the same name in another branch gives a role")
	}
	signOut()
	for _, name := range []string{"olga", "bodo"} {
		signIn(name, exceptions)
		press("#value", badMerchant)
		press("#advice", "allow")
		press("#comment", "visited", kb.Enter)
		chrome.checkPage("proposed", "#withdraw", "Nothing has changed yet")
		proposal = readPage(chrome, chromedp.Evaluate[string]("location.href"))
		if isOffered("#release") {
			t.Errorf("%s is offered to release the own proposal", name)
		}
		signOut()
	}
	signIn("arno", proposal)
	chrome.wantShown("review", "#release", badMerchant, "Current listings: 1")
	press("#release", kb.Enter)
	chrome.checkPage("released", ".advice.allow", "bodo Test (bodo) + arno Test (arno)")
	for _, page := range []string{"proposals", "own-rules"} {
		chrome.run(chromedp.Navigate(site.Config.People.URL + "/desk/" + page + "?lang=zh-CN"))
		chrome.checkPage(page, "main .card", "复核")
	}

	// The desk has no ID token after a restart, so Keycloak wants a confirmation. Nobody gives it.
	site.Restart()
	press(".person button", kb.Enter)
	chrome.wantShown("not-confirmed", "#kc-logout")
	chrome.run(chromedp.Navigate(exceptions))
	chrome.wantShown("asked-again", "#password")
	press("#password", "arno", kb.Enter)
	chrome.wantShown("signed-in-again", ".person", "arno")

	for _, want := range []string{`(bodo)","act":"exception.add","step":"proposed"`, `(arno)","act":"exception.add","step":"released"`} {
		if !strings.Contains(site.Trail(), want) {
			t.Errorf("the trail lacks %s", want)
		}
	}
}
