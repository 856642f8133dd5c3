package s3

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// A document describes a bucket setting, such as the policy or the CORS rules, whose request body
// is stored verbatim.
type document struct {
	query string // the URL query parameter for the setting, as in ?cors
	noun  string // the end of its operation names, as "Cors" in GetBucketCors
	bare  bool   // operation names omit "Bucket", as in GetPublicAccessBlock
	root  string // the root XML element; "" for the policy, which is JSON
	// notFoundCode is the error code for reading the setting while it is unset. If it is "", the read
	// succeeds and returns fallback.
	notFoundCode string
	// byID is true if a bucket can have several configurations of this kind, such as metrics, each
	// with its own ID.
	byID bool
	// fallback is the inner XML returned if the setting is unset.
	fallback string
	// putStatus is the HTTP status of a successful PUT. Zero means 200.
	putStatus int
	// noDelete is true if S3 has no operation to delete the setting.
	noDelete bool
}

var documents = []document{
	{query: "policy", noun: "Policy", notFoundCode: "NoSuchBucketPolicy", putStatus: http.StatusNoContent},
	{query: "tagging", noun: "Tagging", root: "Tagging", notFoundCode: "NoSuchTagSet", putStatus: http.StatusNoContent},
	{query: "versioning", noun: "Versioning", root: "VersioningConfiguration", noDelete: true},
	{query: "encryption", noun: "Encryption", root: "ServerSideEncryptionConfiguration",
		fallback: `<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault><BucketKeyEnabled>false</BucketKeyEnabled></Rule>`},
	{query: "cors", noun: "Cors", root: "CORSConfiguration", notFoundCode: "NoSuchCORSConfiguration"},
	{query: "lifecycle", noun: "LifecycleConfiguration", root: "LifecycleConfiguration", notFoundCode: "NoSuchLifecycleConfiguration"},
	{query: "notification", noun: "NotificationConfiguration", root: "NotificationConfiguration", noDelete: true},
	{query: "publicAccessBlock", noun: "PublicAccessBlock", bare: true, root: "PublicAccessBlockConfiguration", notFoundCode: "NoSuchPublicAccessBlockConfiguration"},
	{query: "ownershipControls", noun: "OwnershipControls", root: "OwnershipControls", notFoundCode: "OwnershipControlsNotFoundError"},
	{query: "logging", noun: "Logging", root: "BucketLoggingStatus", noDelete: true},
	{query: "website", noun: "Website", root: "WebsiteConfiguration", notFoundCode: "NoSuchWebsiteConfiguration"},
	{query: "acl", noun: "Acl", root: "AccessControlPolicy", noDelete: true},
	{query: "object-lock", noun: "ObjectLockConfiguration", bare: true, root: "ObjectLockConfiguration", notFoundCode: "ObjectLockConfigurationNotFoundError", noDelete: true},
	{query: "accelerate", noun: "AccelerateConfiguration", root: "AccelerateConfiguration", noDelete: true},
	{query: "requestPayment", noun: "RequestPayment", root: "RequestPaymentConfiguration", fallback: "<Payer>BucketOwner</Payer>", noDelete: true},
	{query: "replication", noun: "Replication", root: "ReplicationConfiguration", notFoundCode: "ReplicationConfigurationNotFoundError"},
	{query: "analytics", noun: "AnalyticsConfiguration", root: "AnalyticsConfiguration", notFoundCode: "NoSuchConfiguration", byID: true, putStatus: http.StatusNoContent},
	{query: "inventory", noun: "InventoryConfiguration", root: "InventoryConfiguration", notFoundCode: "NoSuchConfiguration", byID: true, putStatus: http.StatusNoContent},
	{query: "metrics", noun: "MetricsConfiguration", root: "MetricsConfiguration", notFoundCode: "NoSuchConfiguration", byID: true, putStatus: http.StatusNoContent},
	{query: "intelligent-tiering", noun: "IntelligentTieringConfiguration", root: "IntelligentTieringConfiguration", notFoundCode: "NoSuchConfiguration", byID: true},
}

// operation returns the API operation, such as GetBucketCors, that a request for this setting
// calls.
func (d document) operation(method string, q url.Values) string {
	if d.byID && method == http.MethodGet && !q.Has("id") {
		return "ListBucket" + d.noun + "s"
	}
	noun := "Bucket" + d.noun
	if d.bare {
		noun = d.noun
	}
	if method == http.MethodDelete && d.noun == "LifecycleConfiguration" {
		noun = "BucketLifecycle"
	}
	return verb(method) + noun
}

func withDocuments(table map[string]handler) map[string]handler {
	none, one := url.Values{}, url.Values{"id": {""}}
	for _, d := range documents {
		table[d.operation(http.MethodGet, one)] = d.get
		table[d.operation(http.MethodPut, one)] = d.put
		if !d.noDelete {
			table[d.operation(http.MethodDelete, one)] = d.remove
		}
		if d.byID {
			table[d.operation(http.MethodGet, none)] = d.list
		}
	}
	return table
}

// storageKey returns the key under which bucket.documents stores the setting that a request refers to.
func (d document) storageKey(c *call) string {
	if d.byID {
		return d.query + "/" + c.r.URL.Query().Get("id")
	}
	return d.query
}

func (d document) get(s *Server, c *call, b *bucket) error {
	text := b.documents[d.storageKey(c)]
	switch {
	case text == nil && d.query == "acl":
		return s.objectACL(c, b)
	case text == nil && d.notFoundCode != "":
		return failf(http.StatusNotFound, d.notFoundCode, "The %s of the bucket does not exist", strings.ToLower(d.noun)).with("BucketName", b.name)
	case text == nil:
		text = []byte("<" + d.root + ` xmlns="` + namespace + `">` + d.fallback + "</" + d.root + ">")
	}
	contentType := "application/xml"
	if d.root == "" {
		contentType = "application/json"
	}
	writeText(c.w, http.StatusOK, contentType, text)
	return nil
}

func (d document) put(s *Server, c *call, b *bucket) error {
	status := d.putStatus
	if status == 0 {
		status = http.StatusOK
	}
	if d.query == "acl" && len(c.body) == 0 {
		enforced := bytes.Contains(b.documents["ownershipControls"], []byte("BucketOwnerEnforced"))
		if c.r.Header.Get("x-amz-acl") != "private" && enforced {
			return fail(http.StatusBadRequest, "AccessControlListNotSupported", "The bucket does not allow ACLs")
		}
		c.w.WriteHeader(status)
		return nil
	}
	if err := d.check(c, b); err != nil {
		return err
	}
	b.documents[d.storageKey(c)] = c.body
	c.w.WriteHeader(status)
	return nil
}

// check validates the body of a PUT. For versioning and Object Lock, it also applies the setting to
// the bucket.
func (d document) check(c *call, b *bucket) error {
	if d.root == "" {
		var policy map[string]any
		if json.Unmarshal(c.body, &policy) != nil || policy["Statement"] == nil {
			return fail(http.StatusBadRequest, "MalformedPolicy", "Policies must be valid JSON and the first byte must be '{'")
		}
		return nil
	}
	if root, err := rootElement(c.body); err != nil || root != d.root {
		return malformedXML
	}
	switch d.query {
	case "tagging":
		_, err := parseTagging(c.body, 50)
		return err
	case "versioning":
		var in struct{ Status string }
		if err := xml.Unmarshal(c.body, &in); err != nil || (in.Status != "Enabled" && in.Status != "Suspended") {
			return malformedXML
		}
		if b.objectLock && in.Status == "Suspended" {
			return fail(http.StatusConflict, "InvalidBucketState", "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.")
		}
		b.versioning = in.Status
	case "replication":
		if b.versioning != "Enabled" {
			return fail(http.StatusBadRequest, "InvalidRequest", "Versioning must be 'Enabled' on the bucket to apply a replication configuration")
		}
	case "object-lock":
		if b.versioning != "Enabled" {
			return fail(http.StatusConflict, "InvalidBucketState", "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration")
		}
		b.objectLock = true
	}
	if d.byID {
		var in struct{ Id string }
		if err := xml.Unmarshal(c.body, &in); err != nil || in.Id == "" || in.Id != c.r.URL.Query().Get("id") {
			return malformedXML
		}
	}
	return nil
}

func rootElement(text []byte) (string, error) {
	in := xml.NewDecoder(bytes.NewReader(text))
	root := ""
	for {
		token, err := in.Token()
		if err != nil {
			if root != "" && err == io.EOF {
				return root, nil
			}
			return "", err
		}
		if e, ok := token.(xml.StartElement); ok && root == "" {
			root = e.Name.Local
		}
	}
}

func (d document) remove(s *Server, c *call, b *bucket) error {
	slot := d.storageKey(c)
	if b.documents[slot] == nil && d.byID {
		return d.get(s, c, b) // returns the not-found error
	}
	delete(b.documents, slot)
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func (d document) list(s *Server, c *call, b *bucket) error {
	var rows bytes.Buffer
	for _, slot := range slices.Sorted(maps.Keys(b.documents)) {
		if strings.HasPrefix(slot, d.query+"/") {
			rows.Write(bytes.TrimPrefix(b.documents[slot], []byte(strings.TrimSpace(xml.Header))))
		}
	}
	name := "ListBucket" + d.noun + "sResult"
	writeText(c.w, http.StatusOK, "application/xml",
		[]byte(xml.Header+"<"+name+` xmlns="`+namespace+`"><IsTruncated>false</IsTruncated>`+rows.String()+"</"+name+">"))
	return nil
}

// objectACL returns the only possible ACL when ACLs are disabled: full control for the owner.
func (s *Server) objectACL(c *call, b *bucket) error {
	if c.addr.Key != "" {
		if _, err := b.find(c.w.header, c.addr.Key, c.r.URL.Query().Get("versionId")); err != nil {
			return err
		}
	}
	id := canonicalID(s.account)
	writeText(c.w, http.StatusOK, "application/xml", []byte(xml.Header+
		`<AccessControlPolicy xmlns="`+namespace+`"><Owner><ID>`+id+`</ID></Owner><AccessControlList><Grant>`+
		`<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"><ID>`+id+`</ID></Grantee>`+
		`<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>`))
	return nil
}

func (s *Server) policyStatus(c *call, b *bucket) error {
	if b.documents["policy"] == nil {
		return fail(http.StatusNotFound, "NoSuchBucketPolicy", "The bucket policy does not exist").with("BucketName", b.name)
	}
	writeText(c.w, http.StatusOK, "application/xml", []byte(xml.Header+
		`<PolicyStatus xmlns="`+namespace+`"><IsPublic>false</IsPublic></PolicyStatus>`))
	return nil
}
