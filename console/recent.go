package console

import (
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// maxRecentValues is the capacity of a [recentValues] buffer. The values contain raw identifiers, so
// they are stored in memory only.
const maxRecentValues = 20

// recentCheck is a payment check submitted through the form, with its answer or error.
type recentCheck struct {
	form   *checkForm
	answer *apiv1.CheckResponse
	err    error
}

// recentChecks holds the most recent checks. It lets the user reload an answer or switch its
// language without checking the payment again.
type recentChecks = recentValues[recentCheck]

// recentValues is a ring buffer of the last maxRecentValues values. Values are numbered from 0 in
// order of insertion.
type recentValues[T any] struct {
	mu   sync.Mutex
	next int
	ring [maxRecentValues]*T
}

func (r *recentValues[T]) add(value *T) (number int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next%maxRecentValues] = value
	r.next++
	return r.next - 1
}

// get returns the value with the given number, or nil if it has been evicted.
func (r *recentValues[T]) get(number int) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	if number < 0 || number >= r.next || number < r.next-maxRecentValues {
		return nil
	}
	return r.ring[number%maxRecentValues]
}

// find returns the newest matching value, or nil.
func (r *recentValues[T]) find(matches func(*T) bool) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	for number := r.next - 1; number >= max(0, r.next-maxRecentValues); number-- {
		if value := r.ring[number%maxRecentValues]; matches(value) {
			return value
		}
	}
	return nil
}
