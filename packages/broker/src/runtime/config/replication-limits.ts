/** Hard limits on how much is sent to a follower at once, so that one partition cannot delay the others. */

/** The maximum size of one log read. It caps `replica.fetch.max.bytes`. */
export const maxReadBytes = 512 * 1024;
/** A push takes no further reads once it reaches this size. It caps `replica.fetch.response.max.bytes`. */
export const maxPushBytes = 1024 * 1024;
