package settings

import (
	"encoding/base64"
	"errors"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
)

// setScalar sets a string, integer, duration or bool from a YAML node.
func setScalar(v reflect.Value, n *yaml.Node) error {
	switch {
	case n.Kind == yaml.SequenceNode:
		return problem.Errorf("expected a single value, not a list; write it without brackets and dashes")
	case n.Kind != yaml.ScalarNode:
		return problem.Errorf("expected a single value, not nested keys; write the value after the colon")
	case isNull(n):
		return nil // a key without a value keeps its default
	case !strings.HasPrefix(n.ShortTag(), "!!"):
		return problem.Errorf("the YAML tag %s is not supported; write the value without a tag", quoteShort(n.Tag))
	}
	switch v.Interface().(type) {
	case time.Duration:
		d, err := parseDuration(n.Value)
		v.SetInt(int64(d))
		return err
	case bool:
		isOn, err := parseBool(n.Value)
		v.SetBool(isOn)
		return err
	case string:
		if n.ShortTag() == "!!binary" { // yaml's encoding of strings that are not UTF-8
			decoded, err := base64.StdEncoding.DecodeString(n.Value)
			v.SetString(string(decoded))
			return err
		}
		if n.ShortTag() == "!!bool" {
			return problem.Errorf("%s is a boolean in YAML; to use it as a string, put it in quotes", quoteShort(n.Value))
		}
		if strings.ContainsFunc(n.Value, unicode.IsControl) {
			return problem.Errorf("%s has a line break or another control character; write it on one line", quoteShort(n.Value))
		}
		v.SetString(n.Value) // unchanged: 0012 stays 0012
		return nil
	}
	return setNumber(v, n.Value)
}

// parseDuration is like time.ParseDuration, but its errors suggest a fix.
func parseDuration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	d, err := time.ParseDuration(text)
	if err == nil {
		return d, nil
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(number) < 1e6 {
		return 0, problem.Errorf("%[1]s has no unit; write %[1]ss for seconds, or %[1]sm for minutes", quoteShort(text))
	} else if err == nil && math.Abs(number) < math.MaxInt64 {
		return 0, problem.Errorf("%s has no unit; if you mean nanoseconds, write %s", quoteShort(text), time.Duration(number))
	}
	return 0, problem.Errorf("%s is not a duration; write a number followed by h, m, s or ms, such as 90s or 1h30m", quoteShort(text))
}

func parseBool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "on", "1", "t":
		return true, nil
	case "false", "no", "off", "0", "f", "":
		return false, nil
	}
	return false, problem.Errorf("%s is neither true nor false; use true or false", quoteShort(text))
}

// setNumber parses an integer in any YAML notation, such as 0x10, 1_000 or 2e9.
func setNumber(v reflect.Value, text string) error {
	digits := strings.TrimSpace(text)
	unsigned := strings.TrimLeft(digits, "+-")
	if len(unsigned) > 1 && unsigned[0] == '0' && unsigned[1] >= '0' && unsigned[1] <= '9' {
		return problem.Errorf("%s begins with 0, so it could be an octal number; remove the leading 0", quoteShort(text))
	}
	digits = strings.TrimPrefix(floatToIntegerText(digits), "+")
	var err error
	if bits := v.Type().Bits(); v.CanInt() {
		var i int64
		i, err = strconv.ParseInt(digits, 0, bits)
		v.SetInt(i)
	} else {
		var u uint64
		u, err = strconv.ParseUint(digits, 0, bits)
		v.SetUint(u)
	}
	switch {
	case errors.Is(err, strconv.ErrRange):
		return problem.Errorf("%s is out of range; write a smaller number", quoteShort(text))
	case err != nil && strings.HasPrefix(digits, "-") && v.CanUint():
		return problem.Errorf("%s is negative; write 0 or more", quoteShort(text))
	case err != nil:
		return problem.Errorf("%s is not a whole number; write it in digits, such as 4096", quoteShort(text))
	}
	return nil
}

// floatToIntegerText rewrites numbers such as 2e9 and 256.0, which template engines produce, as
// plain integers. It leaves 1.000 unchanged, because that may mean a thousand.
func floatToIntegerText(text string) string {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || f != math.Trunc(f) || math.Abs(f) >= 1<<53 || !strings.ContainsAny(text, "eE") && !strings.HasSuffix(text, ".0") {
		return text
	}
	return strconv.FormatInt(int64(f), 10)
}
