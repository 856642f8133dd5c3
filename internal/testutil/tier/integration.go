//go:build integration && !full

package tier

const selected = Integration
