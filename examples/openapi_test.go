//go:build examples

package examples

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

func TestGeneratedJavaClientOfTheManual(t *testing.T) {
	installed.Require(t, "mvn", "javac", "keytool", "openssl", "curl")
	page, err := os.ReadFile("openapi/README.md")
	must(t, err)
	commands := regexp.MustCompile(`\n(?:\n    .*)+`).FindAllString(string(page), -1)
	if len(commands) != 3 {
		t.Fatalf("got the indented blocks %q, want three: generate, convert and run", commands)
	}
	generate, convert, run := commands[0], commands[1], commands[2]

	n := startNetworkStaleAfter(t, "30s")
	n.issueCertificate("tls")
	n.runAs("member-1", "list", "add", "--kind", "merchant", "0102/4711", "--code", "12", "--here", "deny", "--yes")
	must(t, os.WriteFile(n.path("Pay.java"), []byte(codeOfPage(t, "../../examples/openapi/README.md", "java")), 0o600))
	shell := func(script, node string) string {
		command := exec.CommandContext(t.Context(), "sh", "-ec", script)
		command.Dir = n.dir
		command.Env = append(os.Environ(), "node="+node, "password=example", "JAVA_TOOL_OPTIONS=-XX:+UseSerialGC "+quickJVM)
		return n.output(command)
	}
	shell(generate+convert, n.nodes[1].HTTP)
	eventually(t, func() (string, bool) {
		output := shell(run, n.nodes[1].HTTP)
		return output, strings.HasSuffix(output, "\ndeny\n")
	})

	laterVersion := n.startMock("nodes/n2", answerChecks(func(w http.ResponseWriter, _ *http.Request, _ string) {
		_, _ = io.WriteString(w, `{"advice": "deny", "size": "9000000000", "newField": {}, "reasons": [{"newField": 1}]}`)
	}))
	if output := shell(run, laterVersion); !strings.HasSuffix(output, "\ndeny\n") {
		t.Errorf("a response with new fields: got %s", output)
	}
}
