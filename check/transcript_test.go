package check

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

var rewrite = flag.Bool("rewrite", false, "replace the expected output in the transcripts with the actual output")

// ruleTexts has the rule sets that a transcript can load by name.
var ruleTexts = map[string]string{
	"none": "",
	"bad":  "name: bad\nrules: nonsense\n",
	"cautious": `name: cautious
on_error: {pre: step_up, in: hold_funds, post: observe}
rules:
  - {id: large-to-listed, phase: [in], when: "payee.listed && payment.amount >= 1000", advice: deny, code: 7, reason: {en: Large amount to a listed payee., zh: 大额}}
  - {id: two-voices, phase: [in], when: "domain.reporters >= 2 && email.black", advice: hold_funds, reason: {en: Two institutions list the domain of an e-mail., zh: 两家}}
  - {id: division, phase: [post], when: "1000 / payment.amount > 2", advice: limit, reason: {en: Small., zh: 小额}}
  - {id: any-listed, phase: [in], when: any.listed, advice: observe, mode: shadow, reason: {en: Listed., zh: 名单}}
`,
}

// TestTranscripts runs the transcripts in testdata against a Checker. A transcript consists of
// blocks that are separated by empty lines. Each block has commands, a line of dashes, and the
// expected output. To accept changed output, run the test with -rewrite and review the diff.
func TestTranscripts(t *testing.T) {
	for _, name := range []string{"matching", "advice", "rules", "trouble", "overrides", "weigh", "ruling", "rulesoff"} {
		t.Run(name, func(t *testing.T) {
			path := "testdata/" + name + ".txt"
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			got := newTranscriptRunner(t).run(string(text))
			if *rewrite {
				if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != string(text) {
				t.Errorf("the output differs from the transcript; got:\n%s", got)
			}
		})
	}
}

// transcriptRunner runs the commands of a transcript against a Checker with a fake clock and an
// in-memory source of listings (blacklist entries).
type transcriptRunner struct {
	t         *testing.T
	now       time.Time
	source    *testSource
	checker   *Checker
	overrides []tokenException
	out       strings.Builder
}

func newTranscriptRunner(t *testing.T) *transcriptRunner {
	s := &transcriptRunner{t: t, now: time.UnixMilli(1000), source: newTestSource()}
	s.checker = newChecker(t, s.source, 0, Config{
		MaxAge: 500 * time.Millisecond,
		Now:    func() time.Time { return s.now },
		Alarm:  func(err error) { fmt.Fprintf(&s.out, "alarm: %s\n", strings.ReplaceAll(err.Error(), "\n", "; ")) },
	})
	return s
}

// run executes a transcript, and returns it with the actual output in place of the expected output.
func (s *transcriptRunner) run(text string) string {
	var blocks []string
	for block := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n\n") {
		commands, _, _ := strings.Cut(block, "\n----")
		s.out.Reset()
		for line := range strings.SplitSeq(commands, "\n") {
			if !strings.HasPrefix(line, "#") {
				s.runCommand(strings.Fields(line))
			}
		}
		blocks = append(blocks, strings.TrimRight(commands+"\n----\n"+s.out.String(), "\n"))
	}
	return strings.Join(blocks, "\n\n") + "\n"
}

// runCommand executes one line of a transcript. Words of the form name=value are options.
func (s *transcriptRunner) runCommand(words []string) {
	options := map[string]string{}
	for _, word := range words[1:] {
		if name, value, ok := strings.Cut(word, "="); ok {
			options[name] = value
		}
	}
	switch words[0] {
	case "clock":
		s.now = time.UnixMilli(s.parseNumber(words[1]))
	case "fresh":
		s.checker.MarkViewComplete(s.now)
	case "list":
		s.addListing(words[1], s.parseKey(words[2]), options)
	case "state":
		s.setListingState(words[1], words[2])
	case "purge":
		s.applyBatch(s.source.unlist(s.parseKey(words[1])))
	case "network-time":
		batch := s.source.list()
		batch.Time = s.parseNumber(words[1])
		s.checker.ApplyBatch(batch)
	case "rules":
		s.setRules(words[1:])
	case "lose": // simulate damage: the checker is not notified
		lost := s.parseKey(words[1])
		listings := (*s.source.pages.Load())[s.source.last]
		delete(listings, lost)
	case "protect":
		batch := s.source.list()
		k := s.parseKey(words[1])
		batch.Protected = []*risk.ProtectionDetail{{Protection: risk.Protection{Kind: k.Kind, Since: 0, Expiry: s.parseNumber(options["expires"])},
			Body: risk.ProtectionBody{Token: k.Token, Covers: "clinics", Comment: "approved"}}}
		s.applyBatch(batch)
	case "override":
		s.addOverride(s.parseKey(words[1]), options)
	case "check":
		s.check(words[1:], options)
	default:
		s.t.Fatalf("no such command: %q", words)
	}
}

// applyBatch passes changes to the checker, and leaves the network's time unchanged.
func (s *transcriptRunner) applyBatch(b Batch) {
	b.Time = s.checker.Load().Time
	s.checker.ApplyBatch(b)
}

func (s *transcriptRunner) addListing(id string, k Key, options map[string]string) {
	detail := authorityListing(k, 0)
	detail.Listing.ID, _ = risk.ParseItemID(id)
	detail.Body.Note, detail.Body.NoteZH = strings.ReplaceAll(options["note"], "_", " "), "中文"
	for name, value := range options {
		item, body := &detail.Listing.Item, &detail.Body
		switch name {
		case "note":
		case "scope":
			item.Scope = s.parseScope(value)
		case "reporter":
			detail.Listing.Reporter = risk.ID{byte(s.parseNumber(value))}
		case "level":
			item.Level = risk.Level(s.parseNumber(value))
		case "code":
			item.Code = uint16(s.parseNumber(value))
		case "tier": // strength of the reporter's own evidence
			detail.ByHub, item.Origin = false, risk.Origin{Kind: risk.OriginOwn}
			body.Tier = risk.Tier(s.parseNumber(value))
		case "copied":
			detail.ByHub, item.Origin = false, risk.OriginNamed(risk.OriginCopy, value)
			body.Tier = 2
		case "purpose":
			body.Purposes, _ = risk.ParsePurpose(value)
		case "category":
			body.Category = value
		case "occurred":
			body.OccurredFrom = s.parseNumber(value)
		case "expiry":
			item.Expiry = s.parseNumber(value)
		case "effective":
			body.Effective = s.parseNumber(value)
		case "list":
			item.List, _ = risk.ParseList(value)
		case "part":
			body.Part, _ = risk.ParseCaseRole(value)
		case "action":
			body.Action, _ = risk.ParseAdvice(value)
		case "phase":
			phase, _ := risk.ParsePhase(value)
			body.Phases = 1 << phase
		case "ruling": // the hub's cap after a complaint
			detail.Listing.Dispute.AtMost, _ = risk.ParseAdvice(value)
		case "exit":
			body.Exit = risk.AppealInstructions{How: value, Days: 15}
		default:
			s.t.Fatalf("list: no such option: %s", name)
		}
	}
	detail.Listing.Amend(&detail.Body)
	s.applyBatch(s.source.write(func(listings map[Key][]risk.ListingDetail) {
		listings[k] = append(slices.Clone(listings[k]), detail)
	}, []Key{k}, nil))
}

func (s *transcriptRunner) setListingState(id, name string) {
	newState := map[string]risk.ListingState{"pending": risk.PendingSecond, "suspended": risk.Suspended, "withdrawn": risk.Withdrawn, "disputed": risk.Disputed}[name]
	s.applyBatch(s.source.write(func(listings map[Key][]risk.ListingDetail) {
		for k, list := range listings {
			list = slices.Clone(list)
			for i := range list {
				if list[i].Listing.ID.String() == id {
					list[i].Listing.State = newState
				}
			}
			listings[k] = list
		}
	}, nil, nil))
}

// setRules loads rule sets from words of the form VERSION=NAME. A word of the form RULE-until=TIME
// switches a rule off until that time.
func (s *transcriptRunner) setRules(words []string) {
	b := s.source.list()
	for _, word := range words {
		number, name, _ := strings.Cut(word, "=")
		if id, until, off := strings.Cut(word, "-until="); off {
			b.Off = append(b.Off, RuleOff{Rule: id, Until: s.parseNumber(until)})
			continue
		}
		b.Rules = append(b.Rules, RuleSet{Version: uint32(s.parseNumber(number)), Text: []byte(ruleTexts[name])})
	}
	s.applyBatch(b)
}

func (s *transcriptRunner) addOverride(k Key, options map[string]string) {
	advice, _ := risk.ParseAdvice(options["advice"])
	s.overrides = append(s.overrides, tokenException{Kind: k.Kind, Token: k.Token, Advice: advice,
		Expires: s.parseNumber(options["expires"]), Comment: options["comment"]})
	s.checker.setTokenExceptions(s.overrides)
}

// check runs a payment check and prints the verdict. Each subject (a party or thing in the payment)
// is one word of the form ROLE:KIND:TOKEN, where TOKEN stands for a hashed identifier. Further
// lookups for the same subject follow as +KIND:TOKEN. Any lookup may end in a scope, such as
// @ipv4/24. The first KIND is the kind of the subject.
func (s *transcriptRunner) check(words []string, options map[string]string) {
	q := &Query{MaxAge: time.Duration(s.parseNumber(options["max_age"])) * time.Millisecond}
	q.Payment.Phase, _ = risk.ParsePhase(options["phase"])
	q.Payment.Purpose, _ = risk.ParsePurpose(options["purpose"])
	q.Payment.Amount, q.Payment.Time = s.parseNumber(options["amount"]), s.parseNumber(options["time"])
	for _, word := range words {
		name, rest, ok := strings.Cut(word, ":")
		role, err := risk.ParseRole(name)
		if !ok || err != nil {
			continue
		}
		subject := Subject{Role: role}
		for part := range strings.SplitSeq(rest, "+") {
			key, scope, _ := strings.Cut(part, "@")
			k := s.parseKey(key)
			if subject.Kind == 0 {
				subject.Kind = k.Kind
			}
			subject.Asked = append(subject.Asked, risk.TokenLookup{Kind: k.Kind, Token: k.Token, Scope: s.parseScope(scope)})
		}
		q.Subjects = append(q.Subjects, subject)
	}
	v := &risk.Verdict{}
	if err := s.checker.Check(q, v); err != nil {
		fmt.Fprintf(&s.out, "error: %v\n", err)
		return
	}
	s.printVerdict(v)
}

func (s *transcriptRunner) printVerdict(v *risk.Verdict) {
	fmt.Fprintf(&s.out, "%s listed=%v reporters=%d rules=%d size=%d age=%d stale=%v", v.Advice, v.Listed, v.Reporters, v.RulesVersion, v.Head.Size, v.AgeMillis, v.Stale)
	if len(v.Shadow) > 0 {
		fmt.Fprintf(&s.out, " shadow=%s", strings.Join(v.Shadow, ","))
	}
	s.out.WriteByte('\n')
	for _, w := range v.Weights {
		fmt.Fprintf(&s.out, "  subject %d: %s\n", w.Subject, w.String())
	}
	for _, r := range v.Reasons {
		name := r.Rule
		if name == "" {
			name = "listing " + r.Listing.String()
		}
		fmt.Fprintf(&s.out, "  %s: %s subject=%d code=%d level=%d: %s | %s", name, r.Advice, r.Subject, r.Code, r.Level, r.Text, r.TextZH)
		if r.State != 0 && r.State != risk.Active {
			fmt.Fprintf(&s.out, " state=%s", r.State)
		}
		if r.Exit != nil {
			fmt.Fprintf(&s.out, " exit=%s/%dd", r.Exit.How, r.Exit.Days)
		}
		s.out.WriteByte('\n')
	}
}

func (s *transcriptRunner) parseKey(word string) Key {
	name, token, _ := strings.Cut(word, ":")
	kind, err := risk.ParseKind(name)
	if err != nil {
		s.t.Fatal(err)
	}
	k := Key{Kind: kind}
	copy(k.Token[:], token)
	return k
}

func (s *transcriptRunner) parseScope(word string) risk.Scope {
	name, length, ok := strings.Cut(word, "/")
	if !ok {
		return risk.Scope{}
	}
	family := map[string]risk.Family{"ipv4": risk.FamilyIPv4, "ipv6": risk.FamilyIPv6, "domain": risk.FamilyDomain}[name]
	return risk.Scope{Family: family, Length: uint8(s.parseNumber(length))}
}

func (s *transcriptRunner) parseNumber(word string) int64 {
	if word == "" {
		return 0
	}
	n, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func TestReasonHasATextIfTheListingHasNone(t *testing.T) {
	detail := authorityListing(keyNumber(0), 1)
	detail.Body.Note, detail.Body.NoteZH = "", ""
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	k := keyNumber(0)
	c.ApplyBatch(source.write(func(listings map[Key][]risk.ListingDetail) { listings[k] = []risk.ListingDetail{detail} }, []Key{k}, nil))
	reason := mustCheck(t, c, queryFor(k)).Reasons[0]
	if want := "merchant is on the blacklist, level 1, code 02"; reason.Text != want {
		t.Errorf("the text is %q, want %q", reason.Text, want)
	}
	if want := "黑名单，风险等级1，类型02"; reason.TextZH != want {
		t.Errorf("the Chinese text is %q, want %q", reason.TextZH, want)
	}
	if reason.List != risk.ListBlack || reason.Part != risk.CaseRoleSuspect || reason.Reporter != (risk.ID{1}) || reason.Expires != farFuture {
		t.Errorf("the reason has the wrong list, role, reporter or expiry: %+v", reason)
	}
}
