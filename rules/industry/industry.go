// Package industry has the first rule set of a network: about twenty rules that a payment
// institution can use from the first day, and tests that show what each of them does.
//
// Listings have their own advice, which applies without any rule. The rules make it stricter if the
// payment makes a listing more serious. They also recognise suspicious payments without listings.
package industry

import (
	_ "embed"
	"regexp"
)

// CompleteProtocol is the first protocol that accepts [Complete].
const CompleteProtocol = 9

// Complete has the rule set, as YAML.
//
//go:embed rules.yaml
var Complete []byte

// Source is Complete without the limit amounts and public reasons, so that a network of protocol 8 accepts it too.
var Source = regexp.MustCompile(`(?m)^    (limit|public_reason):.*\n(      .*\n)*`).ReplaceAll(Complete, nil)

// Tests has the tests of the rule set, as YAML.
//
//go:embed tests.yaml
var Tests []byte
