// Package batches decodes fetched record batches in bounded memory, because a small batch can expand
// to gigabytes. Fetched.Scan streams the records, and Decompressor limits a franz-go consumer.
// Export reads the committed records of files.
package batches
