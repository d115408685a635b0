//go:build !amd64

package token

const hasLanes = false

func compressLanes(*hashState, *laneWords) { panic("token: this processor has no lanes") }
