package nemesis

import (
	"cmp"
	"reflect"
	"slices"

	"barnabas/sim/plan"
)

// kinds has the type of each kind of fault.
var kinds = [...]Fault{
	plan.Crash:            new(Crash),
	plan.Power:            new(PowerLoss),
	plan.Pause:            new(Pause),
	plan.SlowDisk:         new(SlowDisk),
	plan.LeaderTransfer:   new(LeaderTransfer),
	plan.Stop:             new(Stop),
	plan.Clock:            new(ClockJump),
	plan.FailSync:         new(FailedSync),
	plan.DiskErrors:       new(DiskErrors),
	plan.Full:             new(FullDisk),
	plan.ReadOnly:         new(ReadOnlyDisk),
	plan.NoDescriptors:    new(NoDescriptors),
	plan.Damage:           new(CorruptBlock),
	plan.FalseSyncs:       new(FalseSyncs),
	plan.Rollback:         new(Rollback),
	plan.CrashAtOperation: new(CrashAtOperation),
	plan.Depose:           new(DeposedLeader),
	plan.CorruptCommit:    new(CorruptCommit),
	plan.CrashTopic:       new(CrashAfterCreateTopic),
	plan.NetworkPartition: new(Partition),
	plan.RollingRestart:   new(RollingRestart),
	plan.Replace:          new(DiskLoss),
	plan.FailLoad:         new(FailedLoad),
	plan.CrashWithin:      new(CrashAtProbe),
	plan.Grow:             new(Growth),
	plan.Zombie:           new(Zombie),
	plan.ChangeVoter:      new(VoterChange),
	plan.RequestFault:     new(RequestFault),
	plan.Restore:          new(Restore),
	plan.Remount:          new(Remount),
	plan.Clone:            new(Clone),
	plan.Blackout:         new(Blackout),
	plan.Readdress:        new(AddressChange),
	plan.Disconnect:       new(Disconnect),
	plan.Store:            new(StoreFault),
	plan.Tier:             new(TieringChange),
	plan.DamageReplica:    new(FileDamage),
	plan.Unclean:          new(UncleanElection),
	plan.Downgrade:        new(Downgrade),
	plan.Mistake:          new(Mistake),
	plan.Procedure:        new(Procedure),
	plan.Rack:             new(RackPowerLoss),
	plan.HeldRequests:     new(HeldRequests),
	plan.StaleName:        new(StaleName),
	plan.HungDisk:         new(HungDisk),
	plan.CallSites:        new(CallSites),
	plan.Stretch:          new(Stretch),
	plan.PeerErrors:       new(PeerErrors),
	plan.EarlyTimeouts:    new(EarlyTimeouts),
	plan.ThrottleDisk:     new(ThrottledDisk),
}

func kindOf(f Fault) plan.Kind {
	return plan.Kind(slices.IndexFunc(kinds[:], func(k Fault) bool { return reflect.TypeOf(k) == reflect.TypeOf(f) }))
}

// nameOf returns the fault's keyword in plans.
func nameOf(f Fault) string { return kindOf(f).String() }

// Key returns a small number that is unique to the type of the fault and never changes.
func Key(f Fault) uint64 { return uint64(kindOf(f)) }

// Is reports whether the encoded fault has the type F.
func Is[F Fault](f plan.Fault) bool { return f.Kind == kindOf(*new(F)) }

// Has reports whether the plan has a fault of the type F.
func Has[F Fault](p *plan.Plan) bool { return targets[F](p, 0) }

// targets is Has for the faults that may hit the broker.
func targets[F Fault](p *plan.Plan, broker int32) bool { return p.Has(kindOf(*new(F)), broker) }

// Make returns a fault of the type F with the header, and no other parameter.
func Make[F Fault](h Header) F {
	f := reflect.New(reflect.TypeFor[F]().Elem()).Interface().(F)
	*f.header() = h
	return f
}

// Encode returns the fault as plans store it.
func Encode(f Fault) plan.Fault {
	encoded := plan.Fault{Kind: kindOf(f)}
	forEachField(f, &encoded, func(own, stored reflect.Value) { stored.Set(own.Convert(stored.Type())) })
	if f, ok := f.(*CrashAtOperation); ok {
		encoded.Number = 1 + 3*f.Skips + uint64(f.Point)
		if f.Twice {
			encoded.Number += 3 * MaxOperations
		}
	}
	return encoded
}

// Decode is the inverse of Encode.
func Decode(encoded plan.Fault) Fault {
	f := reflect.New(reflect.TypeOf(kinds[encoded.Kind]).Elem()).Interface().(Fault)
	forEachField(f, &encoded, func(own, stored reflect.Value) { own.Set(stored.Convert(own.Type())) })
	if f, ok := f.(*CrashAtOperation); ok {
		f.SetInstant(encoded.Number - 1)
	}
	return f
}

// forEachField pairs each exported field of a fault with the field of plan.Fault that stores it. That
// has the same name, unless a tag names another or is "-".
func forEachField(f Fault, encoded *plan.Fault, visit func(own, stored reflect.Value)) {
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		for field, own := range v.Fields() {
			switch name := cmp.Or(field.Tag.Get("plan"), field.Name); {
			case !field.IsExported() || name == "-":
			case field.Anonymous:
				walk(own)
			default:
				visit(own, reflect.ValueOf(encoded).Elem().FieldByName(name))
			}
		}
	}
	walk(reflect.ValueOf(f).Elem())
}

// WithoutOption returns the fault without its optional keyword, such as "cut" or "kill".
func WithoutOption(f plan.Fault) plan.Fault {
	f.Flag = false
	return f
}
