package apiv1

import "slices"

// KeysForNewNode returns the newest closed key, which listings must name, and the keys in use.
func (x *KeyringResponse) KeysForNewNode() []*TokenKey {
	closed := x.GetClosedKeys()
	return slices.Concat(closed[:min(1, len(closed))], x.GetKeys())
}
