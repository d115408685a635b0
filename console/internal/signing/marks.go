package signing

import (
	"regexp"
	"slices"
)

// Span is a part of a text that is the same in another text, or not.
type Span struct {
	Text      string
	IsChanged bool
}

// wordPattern keeps names and numbers whole, so that a mark never begins within one.
var wordPattern = regexp.MustCompile(`(?s)[\w.]+|[<>=!&|]+|\s+|.`)

// maxComparedWords bounds the table of markChanges. Longer texts are marked from the first difference to the last.
const maxComparedWords = 500

// markChanges marks the words of each text that are not in their longest common sequence.
func markChanges(before, after string) (marksBefore, marksAfter []Span) {
	a, b := wordPattern.FindAllString(before, -1), wordPattern.FindAllString(after, -1)
	if len(a) == 0 || len(b) == 0 {
		return []Span{{Text: before}}, []Span{{Text: after}}
	}
	isChangedA, isChangedB := slices.Repeat([]bool{true}, len(a)), slices.Repeat([]bool{true}, len(b))
	start, endA, endB := 0, len(a), len(b)
	for ; start < min(endA, endB) && a[start] == b[start]; start++ {
		isChangedA[start], isChangedB[start] = false, false
	}
	for ; start < min(endA, endB) && a[endA-1] == b[endB-1]; endA, endB = endA-1, endB-1 {
		isChangedA[endA-1], isChangedB[endB-1] = false, false
	}
	if max(endA, endB)-start <= maxComparedWords {
		unmarkCommon(a[start:endA], b[start:endB], isChangedA[start:], isChangedB[start:])
	}
	return spansOf(a, isChangedA), spansOf(b, isChangedB)
}

func unmarkCommon(a, b []string, isChangedA, isChangedB []bool) {
	common := make([][]int, len(a)+1) // of a[i:] and b[j:]
	for i := len(a); i >= 0; i-- {
		common[i] = make([]int, len(b)+1)
		for j := len(b) - 1; j >= 0 && i < len(a); j-- {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	for i, j := 0, 0; i < len(a) && j < len(b); {
		switch {
		case a[i] == b[j]:
			isChangedA[i], isChangedB[j] = false, false
			i, j = i+1, j+1
		case common[i+1][j] >= common[i][j+1]:
			i++
		default:
			j++
		}
	}
}

func spansOf(words []string, isChanged []bool) (spans []Span) {
	for i, word := range words {
		if i == 0 || isChanged[i] != isChanged[i-1] {
			spans = append(spans, Span{IsChanged: isChanged[i]})
		}
		spans[len(spans)-1].Text += word
	}
	return spans
}

// Marked returns the texts before and after, with their changed parts.
func (r ChangeRow) Marked() [2][]Span {
	before, after := markChanges(r.Before, r.After)
	return [2][]Span{before, after}
}
