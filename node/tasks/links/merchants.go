package links

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// merchant identifies a merchant and its acquirer. The merchant number and the credit code (company
// registration number) are stored as tokens, which are keyed hashes. The struct has no pointers, so
// a check can queue it without allocating. In a record, it is encoded as follows:
//
//	4 bytes   epoch of the tokens
//	16 bytes  token of the merchant number
//	16 bytes  token of the credit code
//	1 byte    length of the acquirer's code
//	n bytes   the acquirer's code
type merchant struct {
	epoch           risk.Epoch
	number, company risk.Token
	acquirerLen     uint8
	acquirer        [risk.MaxInstitutionNameBytes]byte
}

const (
	// These are the prefixes of record ids. A record contains either a batch of watched merchants, or one merchant
	// from an onboarding check.
	watchedPrefix, onboardedPrefix = "watched/", "onboarded/"

	merchantHeaderBytes   = 4 + 16 + 16 + 1 // without the acquirer's code
	merchantsPerRecord    = 4_000
	maxMerchantRecords    = 500_000
	maxTotalMerchantBytes = 256 << 20
	maxQueuedMerchants    = 8_192
	// OnboardedRetention is how long a merchant from an onboarding check is remembered.
	OnboardedRetention = 180 * 24 * time.Hour
)

// setAcquirer sets the acquirer's code. A code that is too long is stored as empty.
func (m *merchant) setAcquirer(code string) {
	if m.acquirerLen = 0; len(code) <= len(m.acquirer) {
		m.acquirerLen = uint8(copy(m.acquirer[:], code))
	}
}

func (m *merchant) acquirerCode() string { return string(m.acquirer[:m.acquirerLen]) }

// normaliseAcquirer returns the canonical form of an acquirer's code, or "" if text is invalid.
func normaliseAcquirer(text string) string {
	code, err := token.NormaliseCode(1<<risk.KindMerchant, text)
	if err != nil {
		return ""
	}
	return code
}

func (m *merchant) appendTo(dst []byte) []byte {
	dst = append(append(binary.BigEndian.AppendUint32(dst, uint32(m.epoch)), m.number[:]...), m.company[:]...)
	return append(append(dst, m.acquirerLen), m.acquirer[:m.acquirerLen]...)
}

// allMerchants iterates over all stored merchants.
func (k *Keeper) allMerchants() iter.Seq[merchant] {
	return func(yield func(merchant) bool) {
		for r := range k.merchants.All() {
			for data := []byte(r.Value); len(data) >= merchantHeaderBytes; {
				m := merchant{epoch: risk.Epoch(binary.BigEndian.Uint32(data)), number: risk.Token(data[4:20]), company: risk.Token(data[20:36])}
				end := min(len(data), merchantHeaderBytes+int(data[merchantHeaderBytes-1]))
				m.setAcquirer(string(data[merchantHeaderBytes:end]))
				if data = data[end:]; !yield(m) {
					return
				}
			}
		}
	}
}

// WatchesOnlyOldKey reports whether the watched merchants are from before a running key rotation. No listing names the
// new token of a merchant that is not reported yet, so a link to a new case needs another watch.
func (k *Keeper) WatchesOnlyOldKey(oldest, newest risk.Epoch) bool {
	if oldest == newest {
		return false
	}
	for r := range k.merchants.All() {
		if strings.HasPrefix(r.ID, watchedPrefix) && len(r.Value) >= merchantHeaderBytes {
			return risk.Epoch(binary.BigEndian.Uint32([]byte(r.Value[:4]))) < newest // a watch replaces all records
		}
	}
	return false
}

// saveWatched adds watched merchants. If replaceAll is true, they atomically replace all
// previously watched merchants.
func (k *Keeper) saveWatched(merchants []merchant, replaceAll bool) error {
	return k.merchants.Change(func() (changes []shared.Record, _ error) {
		for r := range k.merchants.All() {
			if replaceAll && strings.HasPrefix(r.ID, watchedPrefix) {
				changes = append(changes, shared.Record{ID: r.ID, IsRemoved: true})
			}
		}
		for part := range slices.Chunk(merchants, merchantsPerRecord) {
			var data []byte
			for i := range part {
				data = part[i].appendTo(data)
			}
			changes = append(changes, shared.Record{ID: fmt.Sprintf("%s%.16x", watchedPrefix, sha256.Sum256(data)), Value: string(data)})
		}
		return changes, nil
	})
}

// RecordOnboarding queues the merchant of an onboarding check, which an acquirer makes before
// signing up a merchant. It ignores checks from other institutions, and checks without exactly one
// merchant and one credit code. It neither blocks nor allocates.
func (k *Keeper) RecordOnboarding(caller *identity.Identity, q *check.Query) {
	number, company := onlySubject(q, risk.KindMerchant), onlySubject(q, risk.KindCompany)
	if number < 0 || company < 0 || caller.Institution != k.Institution() {
		return
	}
	var m merchant
	m.setAcquirer(serving.AcquirerAsWritten(q, number))
	for codeIndex, code := range q.Subjects[company].Asked {
		if codeIndex > 0 && code.Epoch == q.Subjects[company].Asked[0].Epoch {
			break // the remaining tokens are of other spellings
		}
		numbers := q.Subjects[number].Asked
		// Find the merchant number's token under the same hash key (epoch). If there are several,
		// take the first, because listings use that token.
		i := slices.IndexFunc(numbers, func(a risk.TokenLookup) bool { return a.Epoch == code.Epoch && a.Kind == risk.KindMerchant })
		if i < 0 || code.Kind != risk.KindCompany {
			continue
		}
		m.epoch, m.number, m.company = code.Epoch, numbers[i].Token, code.Token
		select {
		case k.onboardingQueue <- m:
		default:
			k.droppedMerchants.Add(1)
		}
	}
	signal(k.wakeSignal)
}

// onlySubject returns the index of q's only subject of the given kind. It returns -1 if there is
// none, or more than one.
func onlySubject(q *check.Query, kind risk.Kind) int {
	index := -1
	for i := range q.Subjects {
		if q.Subjects[i].Kind == kind {
			if index >= 0 {
				return -1
			}
			index = i
		}
	}
	return index
}

// saveOnboarded saves the queued merchants, and compares them with the reported fraud cases. If a
// merchant may belong to a case, saveOnboarded asks the institution's staff to review the match.
// The caller must hold k.mu.
func (k *Keeper) saveOnboarded() error {
	if n := k.droppedMerchants.Swap(0); n > 0 {
		k.Log.Warn("onboarding checks arrived too quickly, so some merchants were not compared with reported cases; add them with risknet inbox watch", "merchants", n)
	}
	var merchants []merchant
	var records []shared.Record
	endsAt := k.Now().Add(OnboardedRetention).UnixMilli()
	for range len(k.onboardingQueue) {
		m := <-k.onboardingQueue
		m.setAcquirer(normaliseAcquirer(m.acquirerCode()))
		merchants = append(merchants, m)
		records = append(records, shared.Record{ID: fmt.Sprintf("%s%.8x%.8x", onboardedPrefix, m.number[:], m.company[:]), Value: string(m.appendTo(nil)), EndsAt: endsAt})
	}
	if len(merchants) == 0 {
		return nil
	}
	questions, err := k.findQuestions(slices.Values(merchants))
	return errors.Join(err, k.merchants.Put(records...), k.saveQuestions(questions))
}
