package state

import "fmt"

// Code is an error_code of the REST API. Its first three digits are the HTTP status.
type Code int

// Confluent's error codes.
const (
	BadRequest            Code = 400
	Unauthenticated       Code = 401
	Forbidden             Code = 40301
	SubjectNotFound       Code = 40401
	VersionNotFound       Code = 40402
	SchemaNotFound        Code = 40403
	SubjectSoftDeleted    Code = 40404
	SubjectNotSoftDeleted Code = 40405
	VersionSoftDeleted    Code = 40406
	VersionNotSoftDeleted Code = 40407
	ConfigNotFound        Code = 40408
	ModeNotFound          Code = 40409
	Incompatible          Code = 409
	InvalidSchema         Code = 42201
	InvalidVersion        Code = 42202
	InvalidLevel          Code = 42203
	InvalidMode           Code = 42204
	NotPermitted          Code = 42205
	StillReferenced       Code = 42206
	InvalidSubject        Code = 42208
	SchemaTooLarge        Code = 42209
	InvalidRuleSet        Code = 42210
	ContextNotEmpty       Code = 42211
	StoreFailure          Code = 50001
	Timeout               Code = 50002
)

// Error is an error response. Applications match on the beginnings of Confluent's messages too.
type Error struct {
	Code    Code   `json:"error_code"`
	Message string `json:"message"`
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error.
func Errorf(code Code, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// SchemaDenied begins the message for an id whose schema the caller may not read. Package serde tells
// it from another registry's denial of the request's subject.
const SchemaDenied = "User is denied operation Describe on the subjects of schema"

var errSchemaNotFound = Errorf(SchemaNotFound, "Schema not found")

func subjectNotFound(subject string) error {
	return Errorf(SubjectNotFound, "Subject '%s' not found.", subject)
}

func versionNotFound(number int32) error {
	return Errorf(VersionNotFound, "Version %d not found.", number)
}
