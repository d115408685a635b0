package counters

// copiedLists turns the lists of a sibling's copy into buckets, for the subjects that are busy only at this node. Only
// then can the two be compared.
type copiedLists map[uint64]*copiedList

type copiedList struct {
	busySubject
	isAdded      map[[2]int64]bool // by id and time, because a copy can repeat a payment
	idlePortions int
}

// maxIdlePortions is more than a node of v0.5.0 needs for one shard, over which it spreads a subject's payments.
const maxIdlePortions = 64

func (lists copiedLists) add(e *recentPayment, clock *Payment) {
	list := lists[e.subject]
	if list == nil {
		list = &copiedList{isAdded: map[[2]int64]bool{}}
		lists[e.subject] = list
	}
	if key := [2]int64{int64(e.id), e.at}; !list.isAdded[key] {
		list.isAdded[key], list.idlePortions = true, 0
		list.add(e, clock)
	}
}

// mergeInto must follow each portion, before further payments are counted.
func (lists copiedLists) mergeInto(s *Store, clock *Payment, isRebuilt bool) {
	for subject, list := range lists {
		if list.idlePortions == 0 {
			sh := s.lock(subject)
			s.mergeBusy(sh, subject, &list.busySubject, clock, isRebuilt)
			sh.mu.Unlock()
		}
		if list.idlePortions++; list.idlePortions > maxIdlePortions {
			delete(lists, subject)
		}
	}
}
