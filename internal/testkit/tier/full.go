//go:build guides

package tier

const hasGuidesTag = true
