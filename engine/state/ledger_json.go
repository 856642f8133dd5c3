package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/google/uuid"

	"github.com/org/cdkd-action/engine/value"
)

const ledgerVersion = 1

// The file format has no place for some fields of an Entry. Each is stored in the token of an extra
// entry, whose key is the real entry's key plus one of these suffixes, such as "Queue@name". The
// extra entries look like ordinary ones, so other tools accept them.
const (
	calledKey   = "@name" // holds Entry.Called
	retainKey   = "@retain"
	undoKey     = "@undo"
	sentKey     = "@properties"
	olderKey    = "@older"
	clearsKey   = "@clears"
	plannedKey  = "@planned"
	settingsKey = "@settings"
)

// These words store Entry.Repeated and Entry.OwnStack in the create-token ledger's extra
// "@settings" entry, because the file format allows no new JSON member.
const (
	repeatedMark = "repeated!=true"
	ownStackMark = "ownStack!=true"
)

// An Entry records a create that was about to be sent.
type Entry struct {
	Base        string // the kind of create and the resource type, such as "create:AWS::KMS::Key"
	Token       string // the physical name or the idempotency token
	FirstSentAt int64  // Unix milliseconds, by the run's clock
	// FailedAt is when the create failed without a definite outcome or, if its run was killed, the
	// latest time at which the run can have ended. It is 0 if unknown.
	FailedAt int64
	Called   string // the physical name, if Token is an idempotency token; "" if unknown
	// Retain means that the created resource must never be deleted. Undo means that the create was
	// sent by a rollback.
	Retain, Undo bool
	Repeated     bool   // an earlier create request for the same resource may also take effect
	OwnStack     bool   // the create is sent through a CloudFormation stack of its own
	Properties   string // the properties sent, as JSON; "" if unknown or not needed to find the resource
	older        string // hashes of the IDs of similar resources that predate the create
	// clears is a hash of the old resource's ID, in a replacement that deletes before it creates.
	clears string
	// planned holds hashes of [Intent.Planned], the properties that were used to search for similar
	// existing resources. [Ledger.Sending] clears it.
	planned  string
	settings string // hashes of Intent.Settings
	// members holds [Intent.Members], the elements of the resource's mutable list properties,
	// separated by spaces.
	members string
	// places holds [Entry.Places], separated by spaces. It starts as noPlace, so that it is empty only in the
	// entries of earlier releases and of other types.
	places string
	Parent string // the logical ID of the resource whose delete also deletes this one

	Locator       string // see [Intent.Locator]
	prerequisites string // [Intent.Prerequisites], separated by spaces

	read *value.Object
}

// A ledgerDoc is the parsed content of create-tokens.json.
type ledgerDoc struct {
	nonce    string
	sent     map[string]Entry // by logical ID
	recorded bool             // state has been saved since the ledger was created
	// abandonedAt is the latest possible end time of the run that left entries in the ledger, or 0
	// if unknown. A resource that was created later does not come from that run.
	abandonedAt int64

	read *value.Object

	// These fields are not stored in S3. They say whether create-tokens.json exists, whether to
	// delete it, and which entries this run added.
	exists, removed bool
	addedByThisRun  map[string]bool
}

func newLedgerDoc() *ledgerDoc {
	return &ledgerDoc{nonce: uuid.NewString(), sent: map[string]Entry{}, addedByThisRun: map[string]bool{}}
}

func (d *ledgerDoc) empty() bool { return d.removed }

func (d *ledgerDoc) clone() *ledgerDoc {
	c := *d
	c.sent, c.addedByThisRun = maps.Clone(d.sent), maps.Clone(d.addedByThisRun)
	return &c
}

// parseLedger parses create-tokens.json. It skips a malformed entry, which cannot prove ownership.
// Any other problem is an error. For example, ignoring an invalid abandonedAt would let the stack
// adopt resources that others created after that time.
func parseLedger(key string, b []byte) (*ledgerDoc, error) {
	o, err := parseObject(key, b)
	if err != nil {
		return nil, unreadableLedger(err)
	}
	if _, err := version(key, o, "ledgerVersion", 0, ledgerVersion); err != nil {
		return nil, err
	}
	var problems []string
	in := reader{o, "the create-token ledger", &problems}
	d := newLedgerDoc()
	d.nonce, d.recorded, d.read, d.exists = in.text("nonce"), o.Value("stateRecorded") == true, o, true
	if d.nonce == "" && len(problems) == 0 {
		in.bad("nonce", "a non-empty string")
	}
	if o.Value("sent") == nil {
		in.bad("sent", "an object")
	}
	sent := in.object("sent")
	for key, v := range sent.All() {
		e, ok := parseEntry(v)
		if !ok || slices.Contains([]string{calledKey, retainKey, undoKey, sentKey, olderKey, clearsKey, plannedKey, settingsKey}, key[max(strings.LastIndexByte(key, '@'), 0):]) {
			continue
		}
		readExtra := func(ending string) string {
			if b, ok := parseEntry(sent.Value(key + ending)); ok && b.Base == e.Base && b.FirstSentAt == e.FirstSentAt {
				return b.Token
			}
			return "" // the extra entry is missing, or belongs to an earlier create
		}
		e.Called, e.Retain, e.Undo = readExtra(calledKey), readExtra(retainKey) != "", readExtra(undoKey) != ""
		e.clears = readExtra(clearsKey)
		e.Properties, e.older, e.planned = readExtra(sentKey), readExtra(olderKey), readExtra(plannedKey)
		e.unpackSettings(readExtra(settingsKey))
		d.sent[key] = e
	}
	if d.abandonedAt = in.time("abandonedAt"); o.Has("abandonedAt") && d.abandonedAt <= 0 {
		in.bad("abandonedAt", "a time")
	}
	if len(problems) > 0 {
		return nil, unreadableLedger(&MalformedError{Key: key, Problems: problems})
	}
	return d, nil
}

func unreadableLedger(err error) error {
	if m, ok := err.(*MalformedError); ok {
		m.Hint = "restore a previous version of the object; or check that earlier creates left no untracked resources, " +
			"then delete it. Until then, creates that need the create-token ledger fail"
	}
	return err
}

func parseEntry(v any) (Entry, bool) {
	o, ok := v.(*value.Object)
	if !ok {
		return Entry{}, false
	}
	var problems []string
	in := reader{o, "", &problems}
	e := Entry{Base: in.text("base"), Token: in.text("token"), FirstSentAt: in.time("firstSentAt"), FailedAt: in.time("failedAt"), read: o}
	if o.Has("failedAt") && e.FailedAt <= 0 {
		// Reject the entry. Without a valid failedAt time, it would let the stack adopt a resource
		// that someone else created after the create had failed.
		return Entry{}, false
	}
	return e, len(problems) == 0 && e.Base != "" && e.Token != "" && e.FirstSentAt > 0
}

// longestEmptyLedger is the maximum size in bytes of a create-token ledger without entries. Any
// ledger with an entry is larger.
const longestEmptyLedger = 200

func (d *ledgerDoc) marshal() ([]byte, error) {
	w := newWriter(d.read)
	w.o.Set("ledgerVersion", value.Int(ledgerVersion))
	w.o.Set("nonce", d.nonce)
	sent := &value.Object{}
	for _, id := range slices.Sorted(maps.Keys(d.sent)) {
		e := d.sent[id]
		sent.Set(id, e.object())
		writeExtra := func(ending, token string, present bool) {
			if present {
				sent.Set(id+ending, Entry{Base: e.Base, Token: token, FirstSentAt: e.FirstSentAt}.object())
			}
		}
		writeExtra(calledKey, e.Called, e.Called != "")
		writeExtra(retainKey, e.Token, e.Retain)
		writeExtra(undoKey, e.Token, e.Undo)
		writeExtra(sentKey, e.Properties, e.Properties != "")
		writeExtra(clearsKey, e.clears, e.clears != "")
		writeExtra(olderKey, e.older, e.older != "")
		writeExtra(plannedKey, e.planned, e.planned != "")
		settings := e.packSettings()
		writeExtra(settingsKey, settings, settings != "")
	}
	w.o.Set("sent", sent)
	w.put("stateRecorded", true, d.recorded)
	w.put("abandonedAt", value.Int(d.abandonedAt), d.abandonedAt > 0)
	return value.MarshalIndent(w.o)
}

func (e Entry) object() *value.Object {
	w := newWriter(e.read)
	w.o.Set("base", e.Base)
	w.o.Set("token", e.Token)
	w.o.Set("firstSentAt", value.Int(e.FirstSentAt))
	w.put("failedAt", value.Int(e.FailedAt), e.FailedAt > 0)
	return w.o
}

// These prefixes store further fields of an Entry in the create-token ledger's extra
// "@settings" entry, which is otherwise a list of PROPERTY=HASH words. The fields cannot have extra
// entries of their own, because older releases would read the unknown key as a create. To those
// releases, the "!" makes each word an immutable property that no resource has.
const (
	memberPrefix       = "member!="
	parentPrefix       = "parent!="
	prerequisitePrefix = "after!="
	locatorPrefix      = "locator!="
	placePrefix        = "place!="
)

const noPlace = "none"

// escapeSpaces turns compact JSON into equivalent JSON that is a single word.
func escapeSpaces(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsSpace(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func (e Entry) packSettings() string {
	var words []string
	for _, member := range e.Members() {
		words = append(words, memberPrefix+member)
	}
	for place := range strings.FieldsSeq(e.places) {
		words = append(words, placePrefix+place)
	}
	if e.Parent != "" {
		words = append(words, parentPrefix+e.Parent)
	}
	for _, id := range e.Prerequisites() {
		words = append(words, prerequisitePrefix+id)
	}
	if e.Locator != "" {
		words = append(words, locatorPrefix+e.Locator)
	}
	if e.Repeated {
		words = append(words, repeatedMark)
	}
	if e.OwnStack {
		words = append(words, ownStackMark)
	}
	return union(e.settings, words)
}

func (e *Entry) unpackSettings(packed string) {
	var settings, members, prerequisites []string
	for word := range strings.FieldsSeq(packed) {
		if member, ok := strings.CutPrefix(word, memberPrefix); ok {
			members = append(members, member)
		} else if parent, ok := strings.CutPrefix(word, parentPrefix); ok {
			e.Parent = parent
		} else if id, ok := strings.CutPrefix(word, prerequisitePrefix); ok {
			prerequisites = append(prerequisites, id)
		} else if locator, ok := strings.CutPrefix(word, locatorPrefix); ok {
			e.Locator = locator
		} else if place, ok := strings.CutPrefix(word, placePrefix); ok {
			e.places = union(e.places, []string{place})
		} else if word == repeatedMark {
			e.Repeated = true
		} else if word == ownStackMark {
			e.OwnStack = true
		} else {
			settings = append(settings, word)
		}
	}
	e.settings, e.members = strings.Join(settings, " "), strings.Join(members, " ")
	e.prerequisites = strings.Join(prerequisites, " ")
}
