/* image.h - a serialised tree (an image): a snapshot file, or the stream that follows SNAP.
 *
 * An image is written in many short calls while transactions continue to be applied. It is still
 * exactly the tree at the zxid of image_writer_make, because anything that a transaction is about
 * to change is written first (walk.h). Up to IMAGE_WALKS images of one tree can be written at the
 * same time.
 *
 * The reader takes chunks of any size and fills a bare tree. Apache's fuzzy snapshots are read as
 * they are; replaying the log completes them. A file ends with up to three checksummed trailers,
 * called seals: 1 follows the nodes, 2 holds the digest, and 3 holds the last zxid. Source: Apache
 * FileSnap, DataTree.serialize, SerializeUtils; tree/README.md, "Images". */
#ifndef TREE_IMAGE_H
#define TREE_IMAGE_H

#include "base/bytes.h"
#include "tree/tree.h"

#define IMAGE_WALKS 8u
#define IMAGE_PIECE 65536u /* typical output size of one call */

enum image_form {
    IMAGE_FILE,  /* with FileHeader, checksums and seals */
    IMAGE_STREAM /* without them; the caller handles the "BenWasHere" marker that follows */
};

struct image_options {
    enum image_form form;
    bool no_digest; /* leave seal 2 out (zookeeper.digest.enabled=false) */
    bool no_zxid;   /* leave seal 3 out (zookeeper.snapshot...
                       serializeLastProcessedZxid.enabled=false) */
    /* Limits the copies of changed znodes, over all images of the tree that have such a limit. The
     * image with the most copies fails first. 0: no limit. */
    uint64_t copies_max;
};

struct image_writer;

/* Start an image of the tree as it is now. Uses the tree's allocator. Errors: ERR_MEMORY;
 * ERR_REFUSED if IMAGE_WALKS images are in progress or were recently abandoned: retry later. */
enum err image_writer_make(struct tree *tree, const struct image_options *options,
                           struct image_writer **made);
/* Free the writer, abandoning the image if it is unfinished. `writer` may be NULL. */
void image_writer_drop(struct image_writer *writer);
/* Append roughly `about` bytes (at least one node, so a large node makes it more), and set *done
 * with the last bytes. A call also returns after visiting many nodes without output, so zero bytes
 * do not mean the end. Errors: ERR_MEMORY; ERR_REFUSED if the tree has been dropped; ERR_LONG
 * if copies_max was exceeded. After an error, only image_writer_drop may be called. */
enum err image_write(struct image_writer *writer, struct bytes *out, size_t about, bool *done);
/* The zxid of the tree in the image. */
int64_t image_writer_zxid(const struct image_writer *writer);

struct image_reader;

/* Create a reader that fills `tree`, which must be bare. `max_len` limits each string or buffer.
 * Returns NULL if out of memory. The caller still owns the tree, and drops it after a failure. */
struct image_reader *image_reader_make(struct mem *mem, struct tree *tree, enum image_form form,
                                       uint32_t max_len);
void image_reader_drop(struct image_reader *reader);
/* Feed the next bytes. *taken is the number consumed; it is less than bytes.len only at the end of
 * a stream, where *done is set. For a file, image_reader_end determines the end. Errors: ERR_MAGIC,
 * ERR_FORMAT, ERR_LONG, ERR_CHECKSUM, ERR_MEMORY; the reader is then unusable. */
enum err image_reader_feed(struct image_reader *reader, struct span bytes, size_t *taken,
                           bool *done);
/* Call at the end of the input, for both forms. Checks the remaining bytes, sets the tree's zxid to
 * `zxid` (from the file name or the SNAP packet) and completes the tree. Errors: ERR_SHORT if the
 * image is incomplete, ERR_FORMAT, ERR_CHECKSUM, ERR_MEMORY. */
enum err image_reader_end(struct image_reader *reader, int64_t zxid);

/* Zxid and digest in seal 2 of a file; false without one. When *zxid is greater than that of the
 * file's name, the file is fuzzy, and the digests of txns up to *zxid may not match. */
bool image_reader_digest(const struct image_reader *reader, int64_t *zxid, uint64_t *digest);
/* The last zxid that is written in the file, in seal 3 or else in seal 2; -1: in neither. */
int64_t image_reader_zxid(const struct image_reader *reader);

#define IMAGE_NODE_BYTES 100u /* for each znode, besides its path and data */

/* The approximate size of an uncompressed image of the tree. */
static inline uint64_t image_estimate_bytes(const struct tree *tree)
{
    return tree_data_bytes(tree) + tree_node_count(tree) * IMAGE_NODE_BYTES;
}

#endif
