package state

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/routine"
)

const exportsVersion = 1

// An Export is a value that other stacks may import.
type Export struct {
	Value          any // a JSON value; a secret is stored as its expression
	ProducerStack  string
	ProducerRegion string
}

// Exports is the index of a region's exports. It is a cache that avoids reading every state file. A
// miss falls back to the state files, from which the index can be rebuilt.
type Exports struct {
	store  *Store
	region string
	reads  atomic.Int64 // the number of reads of the index that have started

	mu     iosync.Mutex // serializes reads and writes
	loaded *exportIndex
	// staleStacks holds the stacks whose Update failed. Their index entries are not trusted.
	staleStacks map[string]bool
	updates     int // the number of calls of Update
}

// An ExportScan lets several lookups in one region share a read of the state files. The files are
// read again after this run updates any exports. The zero value is ready for use.
type ExportScan struct {
	entries *value.Object
	updates int // Exports.updates at the time of the read
}

type exportIndex struct {
	entries *value.Object // the JSON entries by export name, including unknown members
	read    *value.Object
	etag    ETag
	serial  int64 // the sequence number, from Exports.reads, of the read that loaded this copy
	usable  bool  // false if the index is missing or malformed; entries is then empty
}

// Exports returns the index of a region. It sends no request.
func (s *Store) Exports(region string) *Exports {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.exports[region]
	if x == nil {
		x = &Exports{store: s, region: region, staleStacks: map[string]bool{}}
		s.exports[region] = x
	}
	return x
}

func (x *Exports) key() string { return x.store.prefix + "/_index/" + x.region + "/exports.json" }

// Find finds an export by name, ignoring the importer's own exports. The index is read once per
// run, and Update keeps that copy current.
//
// Find looks for names that the index lacks in earlier, which it fills when needed. It writes only
// if repairIndex is set, to add such a name to the index.
func (x *Exports) Find(ctx context.Context, importer, name string, earlier *ExportScan, repairIndex bool) (e Export, found bool, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.loaded == nil {
		if x.loaded, err = x.load(ctx); err != nil {
			return e, false, x.wrapError("look up export "+name, err)
		}
	}
	if e, found = export(x.loaded.entries, name); found && e.ProducerStack != importer && !x.staleStacks[e.ProducerStack] {
		return e, true, nil
	}
	needsRepair := func() bool { return found && repairIndex && !x.staleStacks[e.ProducerStack] }
	if earlier.entries != nil && earlier.updates == x.updates {
		// The index is repaired only from a fresh read.
		e, found = export(without(earlier.entries, importer), name)
		if !needsRepair() {
			return e, found, nil
		}
	}
	all, err := x.scan(ctx)
	if err != nil {
		return e, false, x.wrapError("look up export "+name, err)
	}
	*earlier = ExportScan{all, x.updates}
	e, found = export(without(all, importer), name)
	if needsRepair() {
		x.patch(ctx, all, name, e)
	}
	return e, found, nil
}

// Of returns a stack's exports by name, according to the index.
func (x *Exports) Of(ctx context.Context, stack string) (*value.Object, error) {
	index, err := x.load(ctx)
	if err != nil {
		return nil, x.wrapError("read the exports of stack "+stack, err)
	}
	all := &value.Object{}
	for name := range index.entries.All() {
		if e, ok := export(index.entries, name); ok && e.ProducerStack == stack {
			all.Set(name, e.Value)
		}
	}
	return all, nil
}

// Others finds which of the export names are already exported by another stack, and returns that
// stack for each. It uses the index, which may be stale.
func (x *Exports) Others(ctx context.Context, stack string, names []string) (map[string]string, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.loaded == nil {
		var err error
		if x.loaded, err = x.load(ctx); err != nil {
			return nil, x.wrapError("check for duplicate export names", err)
		}
	}
	others := map[string]string{}
	for _, name := range names {
		if e, ok := export(x.loaded.entries, name); ok && e.ProducerStack != stack {
			others[name] = e.ProducerStack
		}
	}
	return others, nil
}

// Prepare prefetches the index for a later Update, which reports any error.
func (x *Exports) Prepare(ctx context.Context) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.loaded == nil {
		if index, err := x.load(ctx); err == nil {
			x.loaded = index
		}
	}
}

func (x *Exports) wrapError(what string, err error) error {
	return fmt.Errorf("%s in %s: %w", what, x.region, err)
}

// Update sets a stack's index entries to the exports in r, which is nil for a destroyed stack. It
// does not rewrite an up-to-date index, or create one for a stack without exports.
func (x *Exports) Update(ctx context.Context, stack string, r *Record) error {
	return x.UpdateAll(ctx, map[string]*Record{stack: r})
}

// UpdateAll is Update for several stacks, by name, in one write.
func (x *Exports) UpdateAll(ctx context.Context, records map[string]*Record) error {
	stacks, want := slices.Sorted(maps.Keys(records)), map[string]*value.Object{}
	var destroyed, exported bool
	for stack, r := range records {
		want[stack] = &value.Object{}
		for _, name := range r.Exports() {
			want[stack].Set(name, Export{r.Outputs.Value(name), stack, x.region}.object())
		}
		destroyed, exported = destroyed || r == nil, exported || want[stack].Len() > 0
	}
	earlier := x.reads.Load()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.updates++
	var known *exportIndex
	// Reuse the cached index. A destroyed stack (r is nil) is the exception: all of its exports
	// must be removed, including any that another run added after the cache was filled. For such a
	// stack, the cached index is used only if its read started after this call did, which lets
	// concurrent calls share one read.
	if x.loaded != nil && (!destroyed || x.loaded.serial > earlier) {
		index := *x.loaded
		index.entries = index.entries.Clone() // leave the cached copy unchanged until the write succeeds
		known = &index
	}
	err := x.change(ctx, known, nil, exported, func(entries *value.Object) (changed bool) {
		for _, stack := range stacks {
			changed = replace(entries, stack, x.region, want[stack]) || changed
		}
		return changed
	})
	for _, stack := range stacks {
		x.staleStacks[stack] = err != nil
	}
	if err != nil {
		what := "update the exports of " + amount.Form(len(stacks), "stack ", "stacks ") + strings.Join(stacks, ", ")
		return fmt.Errorf("%w; other runs may import outdated values until the stack is deployed or destroyed again", x.wrapError(what, err))
	}
	return nil
}

// patch adds an export that was found in a state file to the index. The index is only a cache, so a
// failure is a warning.
func (x *Exports) patch(ctx context.Context, scanned *value.Object, name string, e Export) {
	err := x.change(ctx, nil, scanned, true, func(entries *value.Object) bool {
		changed := !value.Equal(entries.Value(name), e.object())
		entries.Set(name, e.object())
		return changed
	})
	if err != nil {
		x.store.warn(x.wrapError("add export "+name+" to the index", err).Error())
	}
}

// change applies edit to the index and saves it, retrying on conflicts. If known is not nil, the
// first attempt uses that copy instead of reading the index.
//
// A missing or malformed index is left alone unless needed is set. It is then rebuilt from scanned,
// the exports found in the state files; if scanned is nil, change reads those files itself.
func (x *Exports) change(ctx context.Context, known *exportIndex, scanned *value.Object, needed bool, edit func(*value.Object) bool) error {
	wait := 100 * time.Millisecond
	for tries := 1; ; tries++ {
		index := known
		known = nil
		if index == nil || (!index.usable && needed) { // read again before rebuilding: another run may have created the index
			var err error
			if index, err = x.load(ctx); err != nil {
				return err
			}
		}
		if !index.usable && !needed {
			x.loaded = index
			return nil
		}
		rebuilt := false
		if !index.usable {
			if scanned == nil {
				var err error
				if scanned, err = x.scan(ctx); err != nil {
					return err
				}
			}
			index.entries, index.usable = scanned.Clone(), true
			rebuilt = index.entries.Len() > 0
		}
		if !edit(index.entries) && !rebuilt {
			x.loaded = index
			return nil
		}
		var err error
		index.etag, err = x.save(ctx, index)
		if err == nil {
			x.loaded = index
			return nil
		}
		if tries == 5 || (!isConflict(err) && !isTransient(err)) {
			return err
		}
		if err := routine.Sleep(ctx, wait); err != nil {
			return err
		}
		wait = min(2*wait, time.Second)
	}
}

func (x *Exports) load(ctx context.Context) (*exportIndex, error) {
	serial := x.reads.Add(1)
	body, etag, err := x.store.get(ctx, x.key())
	if errors.Is(err, errAbsent) {
		return &exportIndex{entries: &value.Object{}, serial: serial}, nil
	}
	if err != nil {
		return nil, err
	}
	o, err := parseExports(x.key(), body)
	if is[*MalformedError](err) {
		return &exportIndex{entries: &value.Object{}, etag: etag, serial: serial}, nil
	}
	if err != nil {
		return nil, err
	}
	return &exportIndex{entries: o.Object("exports").Clone(), read: o, etag: etag, serial: serial, usable: true}, nil
}

func parseExports(key string, body []byte) (*value.Object, error) {
	o, err := parseObject(key, body)
	if err != nil {
		return nil, err
	}
	if _, err := version(key, o, "indexVersion", 0, exportsVersion); err != nil {
		if v, ok := errors.AsType[*VersionError](err); ok && v.isNewer {
			return nil, err
		}
		return nil, &MalformedError{Key: key, Problems: []string{"indexVersion is invalid"}}
	}
	if o.Object("exports") == nil {
		return nil, &MalformedError{Key: key, Problems: []string{"exports is " + value.Kind(o.Value("exports")) + " and must be an object"}}
	}
	return o, nil
}

func (x *Exports) save(ctx context.Context, i *exportIndex) (ETag, error) {
	w := newWriter(i.read)
	w.o.Set("indexVersion", value.Int(exportsVersion))
	w.o.Set("region", x.region)
	w.o.Set("exports", i.entries)
	w.o.Set("lastModified", value.Int(time.Now().UnixMilli()))
	body, err := value.MarshalIndent(w.o)
	if err != nil {
		return "", err
	}
	etag, err := x.store.write(ctx, x.key(), body, typeJSON, when(i.etag))
	if errors.Is(err, errUnsupported) && i.etag == Absent {
		return x.store.write(ctx, x.key(), body, typeJSON, always)
	}
	return etag, err
}

// scan collects the exports from the region's state files, skipping unreadable ones. If two stacks
// export a name, the one saved last wins.
func (x *Exports) scan(ctx context.Context) (*value.Object, error) {
	records, err := x.store.Query(ctx, Query{Stacks: func(r Ref) bool { return r.Region == x.region }})
	if err != nil {
		return nil, err
	}
	entries := &value.Object{}
	saved := map[string]int64{}
	for _, f := range records {
		f.Record, f.Err = orView(f.Record, f.Err)
		if f.Err != nil {
			continue
		}
		for _, name := range f.Record.Exports() {
			before, twice := saved[name]
			if twice {
				x.store.warn(fmt.Sprintf("export %s in %s is defined by more than one stack; using the most recently saved value", name, x.region))
			}
			if !twice || f.Record.LastModified >= before {
				saved[name] = f.Record.LastModified
				entries.Set(name, Export{f.Record.Outputs.Value(name), f.Stack, x.region}.object())
			}
		}
	}
	return entries, nil
}

func (e Export) object() *value.Object {
	return value.NewObject("value", e.Value, "producerStack", e.ProducerStack, "producerRegion", e.ProducerRegion)
}

func export(entries *value.Object, name string) (Export, bool) {
	o := entries.Object(name)
	if o.String("producerStack") == "" {
		return Export{}, false
	}
	return Export{o.Value("value"), o.String("producerStack"), o.String("producerRegion")}, true
}

// without returns entries without the exports of stack.
func without(entries *value.Object, stack string) *value.Object {
	rest := &value.Object{}
	for name, v := range entries.All() {
		if e, ok := export(entries, name); ok && e.ProducerStack != stack {
			rest.Set(name, v)
		}
	}
	return rest
}

// replace sets a stack's entries in the exports index to want, and reports whether anything
// changed.
func replace(entries *value.Object, stack, region string, want *value.Object) bool {
	changed := false
	for _, name := range entries.Keys() {
		e, ok := export(entries, name)
		if ok && e.ProducerStack == stack && e.ProducerRegion == region && !want.Has(name) {
			entries.Delete(name)
			changed = true
		}
	}
	for name, v := range want.All() {
		if !value.Equal(entries.Value(name), v) {
			entries.Set(name, v)
			changed = true
		}
	}
	return changed
}
