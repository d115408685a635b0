package lthash

import "testing"

func TestMultisetsAreEqualWhateverTheOrder(t *testing.T) {
	k := NewKeyedHasher()
	multisetOf := func(k *KeyedHasher, elements ...string) (m Multiset) {
		for _, e := range elements {
			m.Add(k, []byte(e))
		}
		return m
	}
	want := multisetOf(k, "a", "b", "c")
	if got := multisetOf(k, "c", "a", "b"); got != want {
		t.Errorf("in another order it is %v, want %v", got, want)
	}
	for what, other := range map[string]Multiset{
		"another element":                   multisetOf(k, "a", "b", "d"),
		"one twice":                         multisetOf(k, "a", "b", "b"),
		"one fewer":                         multisetOf(k, "a", "b"),
		"the same bytes, split differently": multisetOf(k, "ab", "", "c"),
		"under another key":                 multisetOf(NewKeyedHasher(), "a", "b", "c"),
	} {
		if other == want {
			t.Errorf("%s: the same multiset", what)
		}
	}
}
