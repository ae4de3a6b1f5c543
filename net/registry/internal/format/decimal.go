package format

import (
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// maxDecimalDigits bounds precisions and scales, because converting to base 10 is superlinear.
const maxDecimalDigits = 1000

// decimal is the number unscaled / 10^scale. Its scale is not negative.
type decimal struct {
	unscaled *big.Int
	scale    int
}

var numeral = regexp.MustCompile(`^([+-]?\d*)(?:\.(\d+))?(?:[eE]([+-]?\d{1,3}))?$`)

// parseDecimal keeps the trailing zeros of a fraction.
func parseDecimal(text string) (decimal, bool) {
	if len(text) > 2*maxDecimalDigits {
		return decimal{}, false
	}
	parts := numeral.FindStringSubmatch(text)
	if parts == nil {
		return decimal{}, false
	}
	unscaled, ok := new(big.Int).SetString(parts[1]+parts[2], 10)
	if !ok {
		return decimal{}, false
	}
	exponent, _ := strconv.Atoi(parts[3]) // 0 if there is none
	scale := len(parts[2]) - exponent
	return decimal{unscaled, scale}.withScale(max(scale, 0))
}

// withScale fails if it would have to round.
func (d decimal) withScale(scale int) (decimal, bool) {
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(scale-d.scale, d.scale-scale))), nil)
	if scale >= d.scale {
		return decimal{factor.Mul(factor, d.unscaled), scale}, true
	}
	quotient, remainder := new(big.Int).QuoRem(d.unscaled, factor, new(big.Int))
	return decimal{quotient, scale}, remainder.Sign() == 0
}

// decimalOf reads an unscaled value in big-endian two's complement.
func decimalOf(b []byte, scale int) (decimal, bool) {
	if len(b) == 0 || len(b) > maxDecimalDigits || scale < 0 || scale > maxDecimalDigits {
		return decimal{}, false
	}
	n := new(big.Int).SetBytes(b)
	if b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return decimal{n, scale}, true
}

// bytes is the inverse of decimalOf. The result has at least minSize bytes.
func (d decimal) bytes(minSize int) []byte {
	magnitude, mask := d.unscaled, byte(0)
	if magnitude.Sign() < 0 {
		magnitude, mask = new(big.Int).Not(magnitude), 0xff
	}
	b := magnitude.FillBytes(make([]byte, max(minSize, magnitude.BitLen()/8+1)))
	for i := range b {
		b[i] ^= mask
	}
	return b
}

func (d decimal) digits() string { return strings.TrimPrefix(d.unscaled.String(), "-") }

// String returns a JSON number with all digits of the scale.
func (d decimal) String() string {
	text := d.digits()
	if d.scale > 0 {
		text = strings.Repeat("0", max(0, d.scale+1-len(text))) + text
		text = text[:len(text)-d.scale] + "." + text[len(text)-d.scale:]
	}
	if d.unscaled.Sign() < 0 {
		return "-" + text
	}
	return text
}
