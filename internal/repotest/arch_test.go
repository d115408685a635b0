package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/risknet/risknet/"

// rooms is the import table: which packages a package may import. One that is not here
// may not exist.
var rooms = map[string][]string{
	"api/openapi":          {},
	"api/v1":               {},
	"risk":                 {},
	"ledger":               {},
	"brake":                {"risk", "internal/hugepages", "internal/prefetch"},
	"figures":              {"risk"},
	"figures/workbook":     {"figures"},
	"fault":                {},
	"settings":             {"textform"},
	"textform":             {},
	"token":                {"risk"},
	"partner":              {"api/v1", "figures", "risk"},
	"escrow":               {"api/v1", "partner", "risk"},
	"rules":                {"risk"},
	"rules/industry":       {},
	"consensus":            {"fault", "internal/durable"},
	"store":                {"risk", "ledger", "fault", "internal/durable", "internal/envelope", "store/compactiongate", "store/lthash", "store/sst"},
	"store/lthash":         {"risk"},
	"store/compactiongate": {},
	"store/sst":            {"internal/durable"},
	"check":                {"risk", "rules", "internal/blame", "internal/hugepages", "check/internal/counters"},
	"node":                 {"node/internal/ownlists", "node/internal/ownrules", "api/v1", "risk", "rules", "ledger", "store", "check", "consensus", "fault", "settings", "internal/blame", "internal/descriptors", "internal/durable", "internal/envelope", "internal/identity", "node/alarms", "node/answers", "node/brake", "node/closeddays", "node/cluster", "node/complaints", "node/config", "node/connect", "node/decisions", "node/drafts", "node/env", "node/escrows", "node/exceptions", "node/hubcall", "node/imports", "node/inbox", "node/ledgerhttp", "node/links", "node/lookback", "node/partners", "node/peerledger", "node/permits", "node/registry", "node/renewal", "node/serving", "node/shared", "node/statemachine", "node/system", "node/trials", "node/usual", "node/velocity", "node/wire", "internal/trustedtime", "node/internal/conflicts", "node/internal/owndata", "node/internal/siblings", "internal/backup", "node/internal/backups", "node/internal/losses", "node/internal/countersync"},
	"node/env":             {"risk", "fault", "internal/durable", "internal/identity", "node/config", "internal/trustedtime", "node/internal/owndata", "internal/loop"},
	"node/alarms":          {"api/v1", "risk"},
	"node/closeddays":      {"api/v1", "risk", "internal/identity", "node/env", "node/internal/owndata", "node/internal/siblings", "internal/loop"},
	"node/exceptions":      {"api/v1", "risk", "check", "fault", "internal/durable", "internal/identity", "node/env", "node/serving", "node/wire", "node/internal/owndata", "node/internal/siblings", "internal/loop"},
	"node/answers":         {"node/internal/checklog", "api/v1", "risk", "internal/identity", "node/decisions", "node/env", "node/serving", "node/wire", "node/internal/owndata", "internal/recordlog"},
	"node/ledgerhttp":      {"api/v1", "risk", "ledger", "store", "node/env", "internal/loop"},
	"node/cluster":         {"api/v1", "risk", "store", "internal/identity", "node/env", "node/wire"},
	"node/connect":         {"api/v1", "api/v1"},
	"node/brake":           {"api/v1", "brake", "risk", "rules", "check", "node/env", "node/shared", "node/internal/owndata"},
	"node/drafts":          {"api/v1", "risk", "node/env", "node/hubcall", "node/shared"},
	"node/shared":          {"api/v1", "risk", "fault", "internal/recordfile", "node/env", "node/internal/owndata", "node/internal/siblings"},
	"node/hubcall":         {"risk", "node/env", "node/serving"},
	"node/complaints":      {"api/v1", "risk", "check", "internal/identity", "node/env", "node/serving", "node/shared"},
	"node/imports":         {"api/v1", "risk", "store", "check", "node/env", "node/shared"},
	"node/importrun":       {"risk", "store"},
	"node/inbox":           {"api/v1", "escrow", "risk", "store", "check", "partner", "internal/recordfile", "node/env", "node/config", "node/importrun", "node/shared", "node/wire", "node/internal/silenced", "node/internal/owndata", "internal/loop"},
	"node/partners":        {"api/v1", "risk", "ledger", "partner", "client/mask", "node/env", "node/inbox", "node/messages", "node/serving", "node/wire", "node/internal/conflicts", "node/internal/owndata", "node/internal/siblings", "internal/loop"},
	"node/escrows":         {"api/v1", "risk", "store", "check", "ledger", "escrow", "partner", "client/mask", "internal/identity", "node/env", "node/inbox", "node/serving", "node/shared", "node/wire", "node/internal/conflicts", "internal/loop"},

	"node/internal/owndata":      {"risk"},
	"check/internal/counters":    {"risk", "rules", "internal/hugepages", "internal/prefetch"},
	"internal/benchload":         {"api/v1"},
	"node/internal/checklog":     {"api/v1", "risk", "store", "check", "internal/recordlog"},
	"node/internal/ownrules":     {"api/v1", "brake", "check", "internal/identity", "node/env", "node/hubcall", "node/inbox", "node/internal/conflicts", "node/shared", "node/wire", "risk", "rules"},
	"console/internal/proposals": {"api/v1", "console/internal/listings", "console/internal/web", "internal/desk/team", "internal/desk/trail", "risk"},
	"internal/desk":              {"internal/paths", "api/v1", "client", "console", "internal/desk/programs", "internal/desk/signin", "internal/desk/team", "internal/desk/trail", "internal/durable", "internal/identity", "internal/loop", "internal/wallclock", "risk", "settings"},
	"internal/desk/desktest":     {"client", "internal/await", "internal/desk", "internal/desk/team", "internal/identity", "node", "rules/industry", "testnet"},
	"internal/desk/programs":     {"api/v1", "client", "internal/desk/team", "internal/desk/trail", "internal/durable", "internal/identity", "internal/wallclock", "node/connect", "risk"},
	"internal/desk/signin":       {"internal/desk/team", "internal/desk/trail"},
	"internal/desk/team":         {"client/mask", "internal/desk/trail", "internal/durable"},
	"internal/desk/trail":        {"internal/durable"},
	"node/internal/ownlists":     {"api/v1", "check", "internal/loop", "node/env", "node/shared", "node/wire", "risk"},
	"internal/joining":           {"api/v1", "client", "client/sealed", "enrol", "internal/durable", "internal/identity", "internal/wallclock", "node", "risk", "settings"},
	"internal/keyfile":           {"internal/durable"},
	"internal/paths":             {},
	"internal/savednodes":        {"internal/durable", "settings"},
	"internal/ordertable":        {"api/v1", "client", "client/listfile", "escrow", "fields", "internal/tally"},
	"bench/sharing":              {"explain"},
	"node/internal/countersync":  {"api/v1", "risk", "check", "node/env", "node/internal/siblings"},
	"node/internal/siblings":     {"api/v1", "risk", "node/env", "node/internal/owndata", "internal/loop"},
	"node/internal/backups":      {"api/v1", "internal/backup", "node/env", "node/internal/owndata", "node/wire", "internal/loop"},
	"node/internal/losses":       {"api/v1", "risk", "internal/backup", "internal/durable", "node/env", "node/internal/owndata", "internal/loop"},
	"node/internal/conflicts":    {"api/v1", "escrow", "partner", "risk", "internal/identity", "node/env", "node/inbox", "node/shared"},

	"node/links":             {"api/v1", "risk", "token", "store", "check", "internal/identity", "node/env", "node/inbox", "node/serving", "node/shared", "node/wire", "internal/loop"},
	"node/renewal":           {"internal/identity", "node/env", "internal/loop"},
	"node/messages":          {"api/v1", "partner", "internal/recordfile"},
	"node/decisions":         {"node/internal/checklog", "api/v1", "risk", "rules", "token", "check", "internal/identity", "internal/recordlog", "internal/trustedtime", "internal/loop"},
	"node/config":            {"internal/paths", "internal/identity", "risk", "settings"},
	"node/trials":            {"node/internal/ownrules", "api/v1", "risk", "rules", "check", "internal/identity", "node/answers", "node/decisions", "node/env", "node/hubcall", "node/shared", "node/wire"},
	"node/lookback":          {"node/internal/checklog", "api/v1", "risk", "store", "check", "internal/identity", "node/env", "node/wire", "node/internal/owndata", "internal/loop"},
	"node/peerledger":        {"risk", "ledger", "consensus", "internal/identity"},
	"node/statemachine":      {"risk", "store", "consensus"},
	"internal/descriptors":   {},
	"node/system":            {},
	"node/permits":           {"api/v1", "risk", "check", "internal/identity", "node/env", "node/serving", "node/wire"},
	"node/registry":          {"api/v1", "risk", "store", "check", "node/env", "node/serving", "node/wire", "node/internal/silenced"},
	"node/internal/silenced": {"risk", "store", "check"},
	"node/serving":           {"api/v1", "risk", "token", "store", "check", "internal/identity", "node/config", "node/decisions", "node/wire"},
	"node/usual":             {"api/v1", "risk", "store", "check", "node/env", "node/importrun", "node/shared", "node/wire", "internal/loop"},
	"node/velocity":          {"check", "fault", "internal/durable", "internal/trustedtime", "node/internal/owndata"},
	"node/wire":              {"api/v1", "risk"},
	"client":                 {"internal/keyfile", "internal/savednodes", "internal/benchload", "internal/tally", "api/v1", "figures", "risk", "token", "rules", "settings", "client/listfile", "client/mask", "client/sealed", "internal/durable", "internal/identity", "textform", "internal/blame", "internal/wallclock", "internal/ownwrites", "internal/loop"},
	"client/listfile":        {"client/mask", "internal/tally", "risk", "token", "textform", "internal/wallclock"},
	"internal/tally":         {"client/mask", "figures"},
	"client/mask":            {"risk", "token"},
	"client/sealed":          {},
	"ask":                    {"internal/savednodes", "settings", "internal/durable", "internal/identity"},
	"explain":                {"api/v1", "escrow", "risk", "rules", "client", "internal/wallclock"},
	"fields":                 {"api/v1", "escrow", "client", "client/listfile", "explain", "figures", "partner", "risk", "internal/wallclock"},
	"enrol":                  {"api/v1", "risk", "node", "client", "internal/durable"},
	"audit":                  {"api/v1", "risk", "token", "rules", "ledger", "store", "check", "node", "client", "partner", "internal/durable", "internal/wallclock"},
	"audit/outsider":         {},
	"replay":                 {"risk", "token", "rules", "rules/industry", "store", "check", "node", "internal/blame"},
	"testnet":                {"api/v1", "figures", "risk", "token", "rules", "rules/industry", "node", "client", "enrol", "explain", "partner", "replay", "settings", "internal/wallclock", "internal/trustedtime"},
	"testnet/sim":            {"api/v1", "risk", "token", "rules", "rules/industry", "node", "client", "testnet"},
	"testnet/bugs":           {},
	"testnet/chaos":          {"api/v1", "risk", "token", "rules/industry", "node", "client", "testnet", "fault"},
	"testnet/frozen":         {"api/v1", "risk", "client", "internal/frozensums"},
	"bench/compare":          {"internal/benchload", "rules/industry", "api/v1", "client", "explain", "node/system", "risk"},
	"bench/peers":            {"risk", "check", "client"},
	"bench/growth":           {"api/v1", "consensus", "node", "node/wire"},
	"bench/night":            {},
	"bench/busy":             {"client", "risk", "store"},
	"bench/pages":            {},
	"docs":                   {},
	"examples":               {},
	"examples/go":            {"ask"},
	"examples/iso8583":       {"ask"},
	"":                       {},

	// The command line. Its nouns import the kit (cli) and shared, and never each other.
	"cmd/risknet":                      {"cmd/risknet/internal/root"},
	"cmd/risknet/internal/root":        {"internal/keyfile", "cmd/risknet/internal/audit", "cmd/risknet/internal/cli", "cmd/risknet/internal/complaint", "cmd/risknet/internal/console", "cmd/risknet/internal/decision", "cmd/risknet/internal/hold", "cmd/risknet/internal/institution", "cmd/risknet/internal/keys", "cmd/risknet/internal/list", "cmd/risknet/internal/node", "cmd/risknet/internal/report", "cmd/risknet/internal/rules", "cmd/risknet/internal/shared", "cmd/risknet/internal/status", "cmd/risknet/internal/try", "client", "internal/ownwrites", "node", "risk"},
	"cmd/risknet/internal/cli":         {"api/v1", "client", "client/listfile", "explain", "fields", "internal/wallclock", "risk", "rules"},
	"cmd/risknet/internal/shared":      {"internal/identity", "internal/joining", "internal/keyfile", "cmd/risknet/internal/cli", "api/v1", "audit", "client", "client/listfile", "console", "explain", "internal/alarmtext", "internal/durable", "internal/wallclock", "node", "partner", "risk", "rules"},
	"cmd/risknet/internal/audit":       {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "audit", "client", "internal/wallclock", "ledger", "node", "partner", "risk", "rules"},
	"cmd/risknet/internal/complaint":   {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "explain", "internal/wallclock", "risk"},
	"cmd/risknet/internal/console":     {"internal/desk", "internal/wallclock", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "client", "console"},
	"cmd/risknet/internal/decision":    {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "client/listfile", "explain", "internal/wallclock", "partner", "risk", "rules"},
	"cmd/risknet/internal/hold":        {"internal/ordertable", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "client/listfile", "escrow", "explain", "fields", "figures", "internal/tally", "internal/wallclock", "partner", "risk"},
	"cmd/risknet/internal/institution": {"internal/durable", "internal/joining", "internal/loop", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "audit", "client", "enrol", "internal/wallclock", "node", "risk", "rules/industry"},
	"cmd/risknet/internal/keys":        {"internal/joining", "internal/keyfile", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "explain", "internal/durable", "internal/wallclock", "node", "risk", "settings"},
	"cmd/risknet/internal/list":        {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "audit", "client", "client/listfile", "explain", "internal/wallclock", "risk", "rules", "token"},
	"cmd/risknet/internal/node":        {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "enrol", "explain", "internal/backup", "internal/durable", "ledger", "node", "risk"},
	"cmd/risknet/internal/report":      {"cmd/risknet/internal/cli", "client", "figures", "figures/workbook", "internal/durable", "internal/wallclock", "risk"},
	"cmd/risknet/internal/rules":       {"cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "explain", "internal/wallclock", "risk", "rules", "rules/industry", "settings"},
	"cmd/risknet/internal/status":      {"internal/keyfile", "risk", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "api/v1", "client", "node"},
	"cmd/risknet/internal/try":         {"internal/desk", "internal/desk/signin", "internal/benchload", "cmd/risknet/internal/cli", "cmd/risknet/internal/shared", "client", "internal/wallclock", "replay", "risk", "rules/industry", "testnet"},

	"internal/alarmtext":  {},
	"internal/await":      {},
	"internal/ownwrites":  {"api/v1"},
	"internal/backup":     {"api/v1", "internal/durable"},
	"internal/problem":    {},
	"internal/repotest":   {},
	"internal/rpcerror":   {},
	"internal/i18n":       {},
	"internal/blame":      {"risk"},
	"internal/durable":    {},
	"internal/envelope":   {"risk"},
	"internal/frozensums": {},
	"internal/hugepages":  {},
	"internal/prefetch":   {},
	"internal/identity":   {"internal/durable"},
	"internal/loop":       {},
	"internal/ledgertest": {"risk", "store"},
	"internal/quicktests": {"node/system"},
	"internal/recordfile": {"internal/durable"},
	"internal/recordlog":  {"internal/durable", "internal/trustedtime"},
	"internal/tables":     {},
	"internal/tier":       {},
	"internal/wallclock":  {},

	"internal/trustedtime": {"internal/durable"},

	"testnet/internal/mistakes": {},

	// The console: the assembly, the areas, and the kit, web, which imports no area.
	"console":                       {"client", "console/internal/proposals", "internal/desk/team", "console/internal/auditor", "console/internal/complaints", "console/internal/holds", "console/internal/inbox", "console/internal/institutions", "console/internal/listings", "console/internal/month", "console/internal/network", "console/internal/payments", "console/internal/rulesets", "console/internal/search", "console/internal/signing", "console/internal/today", "console/internal/web"},
	"console/internal/auditor":      {"console/internal/ledgercount", "console/internal/payments", "console/internal/web", "api/v1", "audit", "client", "explain", "internal/wallclock", "risk"},
	"console/internal/complaints":   {"audit", "console/internal/ledgercount", "console/internal/listings", "console/internal/payments", "console/internal/signing", "console/internal/web", "api/v1", "client", "client/mask", "internal/wallclock", "risk"},
	"console/internal/holds":        {"internal/ordertable", "console/internal/payments", "console/internal/web", "api/v1", "client", "client/mask", "escrow", "explain", "fields", "figures", "partner", "risk"},
	"console/internal/inbox":        {"internal/desk/trail", "console/internal/complaints", "console/internal/holds", "console/internal/network", "console/internal/payments", "console/internal/signing", "console/internal/web", "api/v1", "client", "escrow", "explain", "fields", "internal/wallclock", "partner", "risk"},
	"console/internal/institutions": {"internal/joining", "console/internal/ledgercount", "console/internal/network", "console/internal/signing", "console/internal/web", "api/v1", "audit", "client", "explain", "risk"},
	"console/internal/ledgercount":  {"console/internal/web", "risk"},
	"console/internal/listings":     {"explain", "console/internal/ledgercount", "console/internal/signing", "internal/desk/team", "internal/desk/trail", "console/internal/payments", "console/internal/web", "api/v1", "audit", "client", "internal/wallclock", "risk", "rules"},
	"console/internal/month":        {"risk", "console/internal/web", "api/v1", "client", "figures", "figures/workbook", "internal/wallclock"},
	"console/internal/network":      {"console/internal/web", "api/v1", "internal/alarmtext", "internal/wallclock", "risk"},
	"console/internal/payments":     {"console/internal/web", "api/v1", "client", "explain", "figures", "risk", "rules"},
	"console/internal/rulesets":     {"console/internal/payments", "console/internal/signing", "console/internal/web", "api/v1", "client", "explain", "internal/wallclock", "risk", "rules", "textform"},
	"console/internal/search":       {"console/internal/complaints", "console/internal/holds", "console/internal/listings", "console/internal/payments", "console/internal/signing", "console/internal/web", "api/v1", "client", "explain", "fields", "internal/wallclock", "risk"},
	"console/internal/signing":      {"console/internal/web", "api/v1", "client", "explain", "internal/wallclock", "risk", "rules"},
	"console/internal/today":        {"console/internal/auditor", "console/internal/complaints", "console/internal/inbox", "console/internal/ledgercount", "console/internal/network", "console/internal/payments", "console/internal/web", "api/v1", "client", "explain", "figures", "risk"},
	"console/internal/web":          {"internal/desk/team", "internal/desk/trail", "api/v1", "audit", "client", "client/listfile", "explain", "fields", "figures", "internal/ownwrites", "internal/wallclock", "partner", "risk", "rules"},

	// What later versions are held to. The tests there import every room.
	"released":        {},
	"released/freeze": {"internal/frozensums"},
}

// public are the packages for other programs.
var public = []string{"ask", "client", "api/v1"}

// keptWorking are the other packages that a program can import. Releases had them, so they stay.
// This list does not grow: a new package goes below an internal/.
var keptWorking = []string{
	"", "audit", "brake", "check", "client/listfile", "client/mask", "client/sealed", "consensus",
	"console", "docs", "enrol", "escrow", "examples", "explain", "fault", "fields", "figures",
	"figures/workbook", "ledger", "node", "partner", "released", "replay", "risk", "rules",
	"rules/industry", "settings", "store", "store/compactiongate", "store/lthash", "store/sst", "testnet",
	"testnet/bugs", "testnet/chaos", "testnet/sim", "textform", "token",

	"node/alarms", "node/answers", "node/brake", "node/closeddays", "node/cluster", "node/complaints",
	"node/config", "node/connect", "node/decisions", "node/drafts", "node/env", "node/escrows",
	"node/exceptions", "node/hubcall", "node/importrun", "node/imports", "node/inbox", "node/ledgerhttp",
	"node/links", "node/lookback", "node/messages", "node/partners", "node/peerledger", "node/permits",
	"node/registry", "node/renewal", "node/serving", "node/shared", "node/statemachine", "node/system",
	"node/trials", "node/usual", "node/velocity", "node/wire",
}

// everywhere may be imported by each package: errors and texts are made in all of them.
var everywhere = []string{"internal/problem", "internal/i18n", "internal/rpcerror"}

// libraries says which packages alone may import a library.
var libraries = map[string][]string{
	"github.com/dgraph-io/badger/":        {"store", "store/sst", "bench/peers"},
	"github.com/hashicorp/raft":           {"consensus"},
	"cel.dev/cel-go":                      {"rules", "bench/peers"},
	"github.com/bits-and-blooms/":         {"check"},
	"golang.org/x/mod/sumdb":              {"ledger", "audit/outsider"},
	"google.golang.org/grpc":              {"internal/rpcerror", "api/v1", "bench/growth", "internal/joining", "internal/desk", "internal/desk/programs", "node", "node/internal/ownlists", "node/internal/ownrules", "node/answers", "node/brake", "node/cluster", "node/env", "node/escrows", "node/exceptions", "node/closeddays", "node/ledgerhttp", "node/partners", "node/complaints", "node/inbox", "node/drafts", "node/hubcall", "node/imports", "node/shared", "node/links", "node/lookback", "node/permits", "node/registry", "node/serving", "node/trials", "node/usual", "node/wire", "node/connect", "node/internal/backups", "node/internal/losses", "client", "bench/compare", "node/internal/siblings", "node/internal/countersync", "internal/ownwrites"},
	"github.com/prometheus/client_golang": {"internal/desk", "node", "node/alarms", "node/serving"},
	"github.com/spf13/cobra":              {"cmd/risknet"},
	"github.com/nyaruka/phonenumbers":     {"token"},
	"github.com/xuri/excelize":            {"figures/workbook", "internal/tables"},
	"go.yaml.in/yaml":                     {"settings", "rules", "enrol", "internal/joining", "testnet", "testnet/frozen", "cmd/risknet/internal/rules", "console/internal/rulesets"},
	"gonum.org/v1/plot":                   {"replay", "bench/compare", "bench/growth", "cmd/risknet/internal/try", "testnet/chaos"},
}

// forbidden calls, by package: what would make two replicas differ, or a read wait.
var forbidden = map[string][]string{
	"risk":         {"time.Now", "time.Since", "rand.Int", "rand.IntN", "sync.Mutex", "os.Open", "os.ReadFile", "net.Dial"},
	"rules":        {"time.Now", "time.Since", "os.Open", "os.ReadFile", "net.Dial"},
	"ledger":       {"time.Now", "time.Since", "rand.Read", "os.Open", "os.ReadFile", "net.Dial", "net.Listen"},
	"store":        {"time.Now", "time.Since", "rand.Read", "net.Dial", "net.Listen"},
	"store/lthash": {"time.Now", "time.Since", "rand.Read", "os.Open", "os.ReadFile"},
	"check":        {"sync.Mutex", "sync.RWMutex"},
	"escrow":       {"time.Now", "time.Since", "rand.Int", "rand.IntN", "os.Open", "os.ReadFile", "net.Dial"},
	"brake":        {"time.Now", "time.Since", "rand.Int", "rand.IntN", "os.Open", "os.ReadFile", "net.Dial"},
}

// pure packages start no goroutine.
var pure = []string{"risk", "rules", "ledger", "token", "brake", "escrow"}

// node.Node opens, runs and closes the parts of a node. What is new belongs to a part.
const (
	maxNodeFields  = 16
	maxNodeMethods = 50
)

type source struct {
	path       string
	packageDir string
	test       bool
	text       []byte
	file       *ast.File
	fset       *token.FileSet
}

// sources are all Go files but the generated ones of protobuf.
func sources(t *testing.T) []*source {
	t.Helper()
	all, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 50 {
		t.Fatalf("only %d files were found; the walk is broken", len(all))
	}
	return all
}

var parsed = sync.OnceValues(func() (all []*source, err error) {
	err = filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if name := entry.Name(); path != "." && (strings.HasPrefix(name, ".") || name == "testdata" || name == "tools") {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, ".pb.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, path, text, parser.ParseComments)
		if err != nil {
			return err
		}
		room := filepath.ToSlash(filepath.Dir(path))
		if room == "." {
			room = ""
		}
		all = append(all, &source{path: path, packageDir: room, test: strings.HasSuffix(path, "_test.go"), text: text, file: file, fset: fset})
		return nil
	})
	return all, err
})

func TestRoomsImportOnlyWhatTheTableAllows(t *testing.T) {
	for _, s := range sources(t) {
		allowed, known := rooms[s.packageDir]
		if !known {
			t.Errorf("%s: package %q is not in the import table (rooms in arch_test.go)", s.path, s.packageDir)
			continue
		}
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			if other, ours := strings.CutPrefix(path, module); ours && other != s.packageDir && !slices.Contains(everywhere, other) && !slices.Contains(allowed, other) && !s.test {
				t.Errorf("%s: package %q may not import %q", s.path, s.packageDir, other)
			}
			for library, owners := range libraries {
				if strings.HasPrefix(path, library) && !slices.Contains(owners, libraryUser(s.packageDir, library)) && !s.test {
					t.Errorf("%s: only %v import %s", s.path, owners, library)
				}
			}
		}
	}
}

// libraryUser returns the name under which a package is listed in libraries. All packages of the
// command line use cobra, so they are listed as one.
func libraryUser(packageDir, library string) string {
	if library == "github.com/spf13/cobra" && strings.HasPrefix(packageDir, commandPackages) {
		return "cmd/risknet"
	}
	return packageDir
}

const commandPackages = "cmd/risknet/internal/"

// Code that two nouns need belongs in cli or shared. This also holds for their tests.
func TestNoNounOfTheCommandLineImportsAnother(t *testing.T) {
	for _, s := range sources(t) {
		importer, isCommandPackage := strings.CutPrefix(s.packageDir, commandPackages)
		if !isCommandPackage || importer == "root" {
			continue
		}
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			imported, isCommandPackage := strings.CutPrefix(path, module+commandPackages)
			if isCommandPackage && imported != "cli" && imported != "shared" {
				t.Errorf("%s: imports %s; move the code that both need to cli or shared", s.path, imported)
			}
		}
	}
}

// The promise that raw identifiers stay out of what is stored and replicated.
func TestWhatIsStoredCannotMakeTokens(t *testing.T) {
	for _, s := range sources(t) {
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			if path == module+"token" && slices.Contains([]string{"store", "consensus", "ledger"}, s.packageDir) {
				t.Errorf("%s: imports token; what is stored must never see a raw identifier", s.path)
			}
		}
	}
}

func TestEachPackageSaysWhatItIs(t *testing.T) {
	documented := map[string]bool{}
	for _, s := range sources(t) {
		if !s.test && s.file.Doc != nil {
			documented[s.packageDir] = true
		}
	}
	for room := range rooms {
		if !documented[room] {
			t.Errorf("package %q has no package comment", room)
		}
	}
}

// importable reports whether a program of another module can import the file's package.
func (s *source) importable() bool {
	return !s.test && s.file.Name.Name != "main" && !slices.Contains(strings.Split(s.packageDir, "/"), "internal")
}

// What a release lets others import has to be kept working for good.
func TestNewPackagesAreInternal(t *testing.T) {
	for _, s := range sources(t) {
		if s.importable() && !slices.Contains(public, s.packageDir) && !slices.Contains(keptWorking, s.packageDir) {
			t.Errorf("%s: other programs could import the new package %q; move it below an internal/", s.path, s.packageDir)
		}
	}
}

// A part of a node gets the other parts that it needs from its constructor, and never the
// Node, so it can be built and tested without one.
func TestNodeOnlyPutsItsPartsTogether(t *testing.T) {
	fields, methods, made := 0, 0, 0
	for _, s := range sources(t) {
		if s.packageDir != "node" || s.test {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil && isNode(n.Recv.List[0].Type) {
					methods++
				}
				for _, param := range n.Type.Params.List {
					if isNode(param.Type) {
						t.Errorf("%s: %s gets the whole Node; give it an env and the parts that it needs", s.fset.Position(param.Pos()), n.Name.Name)
					}
				}
			case *ast.TypeSpec:
				if whole, ok := n.Type.(*ast.StructType); ok && n.Name.Name == "Node" {
					for _, field := range whole.Fields.List {
						fields += max(1, len(field.Names))
					}
				}
			case *ast.StructType:
				for _, field := range n.Fields.List {
					if isNode(field.Type) {
						t.Errorf("%s: this type reaches the other parts through Node; give it those that it needs", s.fset.Position(field.Pos()))
					}
				}
			case *ast.CompositeLit:
				if isNode(n.Type) {
					made++
				}
			}
			return true
		})
	}
	if fields == 0 || fields > maxNodeFields || methods == 0 || methods > maxNodeMethods {
		t.Errorf("node.Node has %d fields and %d methods; at most %d and %d", fields, methods, maxNodeFields, maxNodeMethods)
	}
	if made != 1 {
		t.Errorf("a Node is made in %d places; only New makes one", made)
	}
}

func isNode(of ast.Expr) bool {
	if pointer, ok := of.(*ast.StarExpr); ok {
		of = pointer.X
	}
	name, ok := of.(*ast.Ident)
	return ok && name.Name == "Node"
}

func TestNoRoomCallsWhatItMustNot(t *testing.T) {
	for _, s := range sources(t) {
		if s.test {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				name, ok := n.X.(*ast.Ident)
				if ok && slices.Contains(forbidden[s.packageDir], name.Name+"."+n.Sel.Name) {
					t.Errorf("%s: %s.%s is not allowed in %s", s.fset.Position(n.Pos()), name.Name, n.Sel.Name, s.packageDir)
				}
			case *ast.GoStmt:
				if slices.Contains(pure, s.packageDir) {
					t.Errorf("%s: %s starts no goroutine", s.fset.Position(n.Pos()), s.packageDir)
				}
			}
			return true
		})
	}
}
