package listfile

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Public lists come in formats that this package does not read. Such a file gets one error that
// names its format. Read line by line, fragments of it could pass as identifiers.

var (
	errAdBlock     = problem.Errorf("file: the file contains AdBlock filter rules; download the version of the list with one domain per line")
	errAdBlockRule = problem.Errorf("the line is an AdBlock filter rule; write one identifier per line")
	errHosts       = problem.Errorf("file: the file is a hosts file; keep only the names, one per line, for example with awk '!/^#/ {print $2}'")
	errResolver    = problem.Errorf("file: the file configures a DNS server (dnsmasq, Unbound or RPZ); " +
		"download the version of the list with one domain per line")
	errJSONDocument = problem.Errorf("file: the file is one JSON document; convert it to one object per line, " +
		"for example with jq -c '.Event.Attribute[]' for MISP or jq -c '.objects[]' for STIX")
)

var (
	adBlockLine  = regexp.MustCompile(`^(?i:\[adblock|! *(?:title|homepage|expires):|@@\||\|\|[^|\s]+\^)`)
	resolverLine = regexp.MustCompile(`^(?:(?:address|server|local)=/|local-zone:|\$TTL\s|\S+\s.*\bCNAME\s+\.$)`)
	// hostsLine matches an address and a name. Group 1 is set if the address leads nowhere.
	hostsLine = regexp.MustCompile(`^(?:(0|0\.0\.0\.0|127\.0\.0\.1|::1?)|[0-9]+(?:\.[0-9]+){3})\s+[\w.-]*[A-Za-z]`)

	jsonArrayStart = regexp.MustCompile(`^\[\s*(?:$|\{|"[^"]*"\s*,)`)
	arrayOfObjects = regexp.MustCompile(`":\s*\[\s*\{`)
)

// refuseOtherFormat returns an error if the first lines of a file show a format that is not read.
// lines[0] is not a comment.
func (r *RowReader) refuseOtherFormat(lines []string) error {
	lines = slices.DeleteFunc(trimCells(slices.Clone(lines)), isComment)
	if r.format != FormatCSV && r.isJSONDocument(lines) {
		return errJSONDocument
	}
	if r.format != FormatValues {
		return nil
	}
	switch hosts := hostsLine.FindStringSubmatch(lines[0]); {
	case slices.ContainsFunc(lines, adBlockLine.MatchString):
		return errAdBlock
	case slices.ContainsFunc(lines, resolverLine.MatchString):
		return errResolver
	case hosts != nil && (r.kind == risk.KindDomain || hosts[1] != "" && r.kind != risk.KindIP):
		return errHosts
	}
	return nil
}

// isJSONDocument reports whether lines begin one object that spans several lines, or are a single
// object that has its records in an array.
func (r *RowReader) isJSONDocument(lines []string) bool {
	first := lines[0]
	if first[0] != '{' {
		return false
	}
	if len(lines) > 1 {
		return strings.HasSuffix(first, "{") || strings.HasSuffix(first, "[") || lines[1][0] == '"'
	}
	object, _ := r.decodeObject(first)
	isRecord := slices.ContainsFunc(slices.Collect(maps.Keys(object)), r.layout.isKnownTitle)
	isTruncated := strings.HasPrefix(first, `{"`) && r.lines.hasOverlongLine()
	return !isRecord && (isTruncated || arrayOfObjects.MatchString(first))
}

// isAdBlockRule reports whether a line of a plain list begins with an anchor or an exception mark
// of AdBlock. The bars are not empty columns there: ||example. means every name that begins so.
func isAdBlockRule(text string, kind risk.Kind) bool {
	if kind != risk.KindDomain && kind != risk.KindURL && kind != risk.KindIP {
		return false
	}
	isTableRow := strings.HasSuffix(text, "|") && !strings.HasPrefix(text, "||")
	return strings.HasPrefix(text, "@@") || strings.HasPrefix(text, "|") && !isTableRow
}
