package record

// polynomial is the reflected CRC-32C polynomial: the highest bit is the constant term.
const polynomial = 0x82F63B78

// powers holds x^(2^n) modulo the polynomial.
var powers = newPowers()

func newPowers() (p [64]uint32) {
	p[0] = 1 << 30 // x
	for n := 1; n < len(p); n++ {
		p[n] = multiply(p[n-1], p[n-1])
	}
	return p
}

// multiply multiplies two polynomials over GF(2), modulo the CRC-32C polynomial.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b & -(a >> 31)
		b = b>>1 ^ polynomial&-(b&1)
	}
	return product
}

// CombineChecksums returns the checksum of two concatenated parts, given their checksums and the
// second one's length. It multiplies the first by x to the power of the number of bits that follow,
// which takes about a microsecond for any length.
func CombineChecksums(first, second uint32, secondBytes int) uint32 {
	shift := uint32(1 << 31) // 1
	for n, bytes := 3, uint(secondBytes); bytes != 0; n, bytes = n+1, bytes>>1 {
		if bytes&1 != 0 {
			shift = multiply(powers[n], shift)
		}
	}
	return multiply(shift, first) ^ second
}
