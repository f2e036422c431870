/** The version of this release, as clients tell it to brokers and brokers show it. */
export const softwareVersion = '0.4.0';
