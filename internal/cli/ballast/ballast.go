// Package ballast allocates unused memory to reduce garbage collections during startup.
//
// Go first collects at 4 MB and then whenever the heap doubles: three times while the AWS service
// packages initialize, and again as a deploy sends its first requests. The ballast counts as live
// heap, which postpones those collections. It is never written, so it uses no physical memory.
// Unlike a higher GOGC, it has little effect on the growth of a large heap.
//
// The package has no imports, so it is initialized before every package that needs net/http.
package ballast

//lint:ignore U1000 it is there to be held
var ballast []byte

func init() { ballast = make([]byte, 16<<20) }
