//go:build full

package tier

const selected = Full
