//go:build examples

package examples

import (
	"flag"
	"fmt"
	"testing"
)

var runsLoad = flag.Bool("load", false, "measure the library for Java, which needs an idle machine")

func TestJavaUnderLoad(t *testing.T) {
	if !*runsLoad {
		t.Skip("needs -load")
	}
	n := startNetworkStaleAfter(t, "30s")
	n.issueCertificate("java")
	p := n.launch(t, example{name: "java"}, append(javaCommand(t, "Load"), "java", n.nodes[1].HTTP, n.nodes[2].HTTP))
	type sample struct{ checks, failed, threads, files int }
	var samples []sample // one every ten seconds
	for line := range p.lines {
		var s sample
		if _, err := fmt.Sscan(line, &s.checks, &s.failed, &s.threads, &s.files); err != nil {
			t.Fatal(line)
		}
		t.Logf("%+v", s)
		samples = append(samples, s)
	}
	warm, last := samples[1], samples[7]
	rate := (last.checks - warm.checks) / 60
	t.Logf("%d checks a second", rate)
	if rate < 2000 || last.failed > warm.failed || last.threads > warm.threads || last.files > warm.files {
		t.Error("want 2,000 checks a second, no failure, and no more threads or connections than after the warm-up")
	}
}
