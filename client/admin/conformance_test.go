package admin

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// The test vectors must cover every kind of identifier, and agree with token.Normalise.
func TestConformanceVectors(t *testing.T) {
	set, err := loadConformanceSet()
	if err != nil {
		t.Fatal(err)
	}
	hasCheckVector, hasTokenVector := map[string]bool{}, map[string]bool{}
	for _, v := range set.Checks {
		hasCheckVector[v.Kind] = true
		kind, err := risk.ParseKind(v.Kind)
		if err != nil {
			t.Fatal(err)
		}
		for _, value := range append(append([]string{v.Listed}, v.Spelled...), v.Clear...) {
			if _, err := token.Normalise(kind, value); err != nil {
				t.Errorf("%s %q: %v", kind, value, err)
			}
		}
		for _, value := range v.Refused {
			if s, err := token.Normalise(kind, value); err == nil {
				t.Errorf("%s %q is %q", kind, value, s.Value)
			}
		}
	}
	for i := range set.Tokens {
		hasTokenVector[set.Tokens[i].Kind] = true
		if err := set.Tokens[i].verify(); err != nil {
			t.Errorf("%s %q: %v", set.Tokens[i].Kind, set.Tokens[i].Raw, err)
		}
	}
	for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
		if !hasCheckVector[kind.String()] || !hasTokenVector[kind.String()] {
			t.Errorf("there is no vector of a %s", kind)
		}
	}
}

// The conformance commands must equal the test vectors of package risk. Each protocol from 3 on has its own file of
// commands, because the first file must never change. A conformance report includes that file's hash, and older hubs
// accept no other hash.
func TestConformanceCommandsAreTheFrozenOnes(t *testing.T) {
	text, err := os.ReadFile("../../risk/testdata/vectors.json")
	if err != nil {
		t.Fatal(err)
	}
	var frozen map[string]string
	if err := json.Unmarshal(text, &frozen); err != nil {
		t.Fatal(err)
	}
	set, err := loadConformanceSet()
	if err != nil {
		t.Fatal(err)
	}
	for _, protocol := range []int{3, 4, 5, 6, 7, 8, 9, 11} { // protocol 10 has no command
		set.Commands = append(set.Commands, vectorsOfProtocol(t, protocol).Commands...)
	}
	for i := range set.Commands {
		v := &set.Commands[i]
		if _, err := v.decodeAndVerify(); err != nil || v.Signed != frozen["command/"+v.Kind+"/signed"] {
			t.Errorf("the %s command: %v", v.Kind, err)
		}
		delete(frozen, "command/"+v.Kind+"/signed")
	}
	for name := range frozen {
		if strings.HasPrefix(name, "command/") && strings.HasSuffix(name, "/signed") {
			t.Errorf("%s is not among the conformance vectors", name)
		}
	}
}

func vectorsOfProtocol(t *testing.T, protocol int) (set conformanceSet) {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("conformance-%d.json", protocol))
	if err == nil {
		err = json.Unmarshal(text, &set)
	}
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// The token vectors of protocol 3 show how identifiers are normalised since that protocol.
func TestNormaliseMatchesProtocol3Vectors(t *testing.T) {
	for _, v := range vectorsOfProtocol(t, 3).Tokens {
		if err := v.verifyWith(token.Normalise); err != nil {
			t.Errorf("%s %q: %v", v.Kind, v.Raw, err)
		}
	}
}

func TestIncorrectVectorsAreDetected(t *testing.T) {
	set, err := loadConformanceSet()
	if err != nil {
		t.Fatal(err)
	}
	one := set.Tokens[0]
	one.Token = set.Tokens[1].Token
	if one.verify() == nil {
		t.Error("a vector with the wrong token was accepted")
	}
	one = set.Tokens[0]
	one.Value += "x"
	if one.verify() == nil {
		t.Error("a vector with the wrong normalised value was accepted")
	}
	command := set.Commands[0]
	command.ID = set.Commands[1].ID
	if _, err := command.decodeAndVerify(); err == nil {
		t.Error("a command with the wrong id was accepted")
	}
}

// ProveConformance accepts only a recent, successful report for the given network and node.
func TestOnlyAReportThatPassedProves(t *testing.T) {
	set, err := loadConformanceSet()
	if err != nil {
		t.Fatal(err)
	}
	network := make([]byte, 32)
	now := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	good := Conformance{Network: strings.Repeat("00", 32), Node: "192.0.2.1:7002", Time: "2026-11-22T10:00:00Z", Vectors: VectorsHash(), Probes: set.probeCount(), Failures: []string{}}
	for name, c := range map[string]struct {
		edit  func(*Conformance)
		wrong string
	}{
		"as it is":          {func(*Conformance) {}, ""},
		"another network's": {func(r *Conformance) { r.Network = "01" + r.Network[2:] }, "is for another network"},
		"of other vectors":  {func(r *Conformance) { r.Vectors = "" }, "different vectors"},
		"one that failed":   {func(r *Conformance) { r.Failures = []string{"ip"} }, "probes failed"},
		"one that was cut":  {func(r *Conformance) { r.Probes-- }, "let it finish"},
		"another node's":    {func(r *Conformance) { r.Node = "192.0.2.1:9002" }, "the applicant's node is"},
		"an old one":        {func(r *Conformance) { r.Time = "2026-10-01T10:00:00Z" }, "not within the last 30 days"},
		"one of tomorrow":   {func(r *Conformance) { r.Time = "2026-11-24T10:00:00Z" }, "not within the last 30 days"},
		"something else":    {func(r *Conformance) { *r = Conformance{} }, "is not a report"},
	} {
		report := good
		c.edit(&report)
		text, err := json.Marshal(report)
		if err != nil {
			t.Fatal(err)
		}
		hash, err := ProveConformance(text, network, "192.0.2.1:7002", now)
		if c.wrong == "" && (err != nil || hash.IsZero()) || c.wrong != "" && (err == nil || !strings.Contains(err.Error(), c.wrong)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
