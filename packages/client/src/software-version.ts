/** The release version, which clients send in ApiVersions and brokers report. */
export const softwareVersion = '0.9.0';
