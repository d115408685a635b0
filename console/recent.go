package console

import (
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// maxRemembered limits how many recent values the console keeps. They contain raw identifiers, so
// they are held in memory only.
const maxRemembered = 20

// rememberedCheck is a payment check submitted through the form, with its answer or error.
type rememberedCheck struct {
	form   *askForm
	answer *apiv1.CheckResponse
	err    error
}

// rememberedChecks holds the most recent checks. It lets the user reload an answer or switch its
// language without checking the payment again.
type rememberedChecks = rememberedValues[rememberedCheck]

// rememberedValues is a ring buffer of the last maxRemembered values. Values are numbered from 0 in
// order of insertion.
type rememberedValues[T any] struct {
	mu   sync.Mutex
	next int
	ring [maxRemembered]*T
}

func (r *rememberedValues[T]) add(value *T) (number int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next%maxRemembered] = value
	r.next++
	return r.next - 1
}

// get returns the value with the given number, or nil if it has been evicted.
func (r *rememberedValues[T]) get(number int) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	if number < 0 || number >= r.next || number < r.next-maxRemembered {
		return nil
	}
	return r.ring[number%maxRemembered]
}

// find returns the newest matching value, or nil.
func (r *rememberedValues[T]) find(matches func(*T) bool) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	for number := r.next - 1; number >= max(0, r.next-maxRemembered); number-- {
		if value := r.ring[number%maxRemembered]; matches(value) {
			return value
		}
	}
	return nil
}
