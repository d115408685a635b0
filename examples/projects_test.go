//go:build examples

package examples

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// codeOfPage returns the first block of a language on a page of docs/integrate.
func codeOfPage(t *testing.T, page, language string) string {
	text, err := os.ReadFile("../docs/integrate/" + page)
	must(t, err)
	_, block, _ := strings.Cut(string(text), "```"+language+"\n")
	block, _, _ = strings.Cut(block, "```")
	return block
}

const springPom = `<project><modelVersion>4.0.0</modelVersion>
<parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>%s</version></parent>
<groupId>bank</groupId><artifactId>payments</artifactId><version>1</version>
<dependencies>%s
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-web</artifactId></dependency>
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
</dependencies>
<build><plugins><plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin></plugins></build>
</project>`

const springMain = `package bank;
@org.springframework.boot.autoconfigure.SpringBootApplication
public class App { public static void main(String[] args) { org.springframework.boot.SpringApplication.run(App.class, args); } }`

func (n *network) buildSpringProject(version string) (jar string) {
	t := n.t
	must(t, os.CopyFS(n.path("project"), fstest.MapFS{
		"pom.xml":                                   {Data: fmt.Appendf(nil, springPom, version, codeOfPage(t, "java.md", "xml"))},
		"src/main/java/bank/App.java":               {Data: []byte(springMain)},
		"src/main/java/bank/Payments.java":          {Data: []byte("package bank;\n" + codeOfPage(t, "java.md", "java"))},
		"src/main/resources/application.properties": {Data: []byte(codeOfPage(t, "java.md", "properties"))},
	}))
	n.output(exec.Command("mvn", "--batch-mode", "--quiet", "--file", n.path("project"), "package"))
	return n.path("project/target/payments-1.jar")
}

// springApp is the address of a running application.
type springApp string

func (n *network) startSpring(jar string, nodes []string, properties ...string) springApp {
	address := freeAddress(n.t)
	host, port, _ := strings.Cut(address, ":")
	args := []string{"java", quickJVM, "-jar", jar, "--server.address=" + host, "--server.port=" + port,
		"--management.endpoints.web.exposure.include=health,metrics", "--management.endpoint.health.show-details=always",
		"--risknet.nodes=" + strings.Join(nodes, ",")}
	n.serve(n.t, address, append(args, properties...)...)
	return springApp(address)
}

func (a springApp) says(request, text string) (string, bool) {
	method, path, _ := strings.Cut(request, " ")
	r, _ := http.NewRequest(method, "http://"+string(a)+path, nil)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error(), false
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body), strings.Contains(string(body), text)
}

func (a springApp) want(t *testing.T, request, text string) {
	t.Helper()
	if body, ok := a.says(request, text); !ok {
		t.Errorf("%s: got %s, want %s", request, body, text)
	}
}

func (a springApp) await(t *testing.T, request, text string) {
	t.Helper()
	eventually(t, func() (string, bool) { return a.says(request, text) })
}

func TestSpringProjectOfTheManual(t *testing.T) {
	installed.Require(t, "mvn", javaJars)
	for _, version := range []string{"3.5.16", "4.2.1"} {
		t.Run(version, func(t *testing.T) { testSpringProject(t, version) })
	}
}

func testSpringProject(t *testing.T, version string) {
	const pay, health = "POST /pay?fen=9900&merchant=" + goodMerchant + "&id=T-", "GET /actuator/health"
	n := startNetworkStaleAfter(t, "30s")
	n.issueCertificate("java")
	jar := n.buildSpringProject(version)
	var isMockUp atomic.Bool
	mock := n.startMock("nodes/n2", func(w http.ResponseWriter, r *http.Request) {
		if !isMockUp.Load() {
			panic(http.ErrAbortHandler)
		}
		markedAnswers(w, r)
	})
	app := n.startSpring(jar, append(n.ownNodes(), mock), "--risknet.mode=enforce", "--risknet.tls=java", "--risknet.deadline=2s",
		"--risknet.desk="+n.startDesk(), "--risknet.on-no-answer=own_system_decides")
	app.want(t, pay+"first", "ALLOW")
	var payers sync.WaitGroup
	for payer := range 4 {
		payers.Go(func() {
			for i := range 200 {
				app.want(t, pay+strconv.Itoa(1000*payer+i), "ALLOW")
			}
		})
	}
	n.testnet("kill", "n2")
	payers.Wait()
	app.await(t, health, `"UP"`)
	app.want(t, "GET /actuator/metrics/risknet.checks?tag=advice:allow", "801.0")
	app.want(t, "POST /fraud?id=case-1&merchant="+goodMerchant, "active")
	app.await(t, pay+"listed", "STEP_UP")
	n.testnet("kill", "n3")
	app.await(t, health, `"`+n.nodes[2].HTTP+`":"DOWN"`)
	app.want(t, "GET /actuator/health/risknet", `"status":"UP"`)
	app.want(t, pay+"outage", "OWN_SYSTEM_DECIDES")
	isMockUp.Store(true)
	app.await(t, health, `"`+mock+`":"READY"`)
	app.want(t, pay+"marked", "OBSERVE")
	app.want(t, "GET /actuator/metrics/risknet.braked?tag=rule:own/score", "1.0")
	app.want(t, "GET /actuator/metrics/risknet.own.controls.old", "1.0")

	app = n.startSpring(jar, n.ownNodes()) // in shadow, with no node and no certificate
	app.want(t, pay+"shadow", "OWN_SYSTEM_DECIDES")
	app.await(t, "GET /actuator/metrics/risknet.shadow.lost", "1.0")
	app.await(t, health, `"UP"`)
}

// The git URL has what is committed.
func TestPythonProjectOfTheManual(t *testing.T) {
	installed.Require(t, "python3", "git")
	t.Setenv("PYTHONPATH", "")
	clone, err := filepath.Abs("..")
	must(t, err)
	n := startNetworkStaleAfter(t, "30s")
	n.issueCertificate("python")
	desk := n.startDesk()
	n.testnet("kill", "n2")
	n.output(exec.Command("python3", "-m", "venv", n.path("venv")))
	pip := n.path("venv/bin/pip")
	n.output(exec.Command(pip, "wheel", "--wheel-dir", n.dir, clone+"/sdk/python"))
	sources, err := filepath.Glob(n.path("risknet-*.whl"))
	must(t, err)
	for i, source := range []string{sources[0], "git+file://" + clone + "#subdirectory=sdk/python"} {
		n.output(exec.Command(pip, "install", "--force-reinstall", source))
		number := strconv.Itoa(7000 + i)
		program := strings.NewReplacer("node-1:7003", n.nodes[1].HTTP, "node-2:7003", n.nodes[2].HTTP, "desk:8444", desk,
			`"tls"`, strconv.Quote(n.path("python")), "4711", number, "2041", number).Replace(codeOfPage(t, "python.md", "python"))
		if output := n.output(exec.Command(n.path("venv/bin/python"), "-c", program)); !strings.HasSuffix(output, "allow\nactive\n") {
			t.Errorf("%s: got %s", source, output)
		}
	}
}
