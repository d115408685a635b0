package history

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/problem"
)

func TestOversizedHistoryNamesTheRowsThatFit(t *testing.T) {
	read := func(rows int) error {
		in := input{payments: "time,payer\n" + strings.Repeat("1772359200,a\n", rows), options: Options{Memory: baseBytes + 2<<20}}
		_, _, err := in.read()
		return err
	}
	err := read(20_000)
	if problem.KindOf(err) != problem.TooMuch {
		t.Fatalf("got %v, want a refusal", err)
	}
	rows, _ := strconv.Atoi(regexp.MustCompile(`about (\d+) rows`).FindStringSubmatch(err.Error())[1])
	if err := read(rows); err != nil || rows < 3000 {
		t.Errorf("%d rows should fit: %v", rows, err)
	}
}
