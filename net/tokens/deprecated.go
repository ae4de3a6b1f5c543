package tokens

import (
	"context"
)

// This file keeps former exported names compiling.

// Deprecated: Use Validator.
type Keeper = Validator

// Deprecated: Use Reload.
func (k *Validator) Renew(ctx context.Context) (changed bool, err error) { return k.Reload(ctx) }
