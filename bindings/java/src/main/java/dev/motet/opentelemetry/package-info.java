/** Connects Motet to OpenTelemetry. A program that uses this package must depend on opentelemetry-api itself. */
package dev.motet.opentelemetry;
