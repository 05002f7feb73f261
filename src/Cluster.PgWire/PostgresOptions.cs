using System.Net;

namespace Cluster.PgWire;

/// <summary>The settings of the PostgreSQL endpoint.</summary>
internal sealed class PostgresOptions
{
    public const string Section = "Cluster:Dashboard:Postgres";

    /// <summary>The port to listen on. Without one, the endpoint is off.</summary>
    public int? Port { get; set; }

    public string Address { get; set; } = "127.0.0.1";

    /// <summary>A PEM file with the certificate, its intermediates and, unless <see cref="KeyFile"/> is set, its key.</summary>
    public string? CertificateFile { get; set; }

    public string? KeyFile { get; set; }

    public int MaxConnections { get; set; } = 100;

    public int MaxMessageBytes { get; set; } = 4 << 20;

    /// <summary>The memory for the statements and unread results of all connections.</summary>
    public long MemoryBytes { get; set; } = Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2, 2L << 30);

    public TimeSpan LoginTimeout { get; set; } = TimeSpan.FromSeconds(30);

    public IEnumerable<string> Problems()
    {
        (string Key, double? Value, int Min, long Max, string Unit)[] ranges =
        [
            (nameof(Port), Port, 1, 65_535, ""),
            (nameof(MaxConnections), MaxConnections, 1, 10_000, ""),
            (nameof(MaxMessageBytes), MaxMessageBytes, 64 << 10, 16 << 20, ""),
            (nameof(MemoryBytes), MemoryBytes, 1 << 20, 1L << 40, ""),
            (nameof(LoginTimeout), LoginTimeout.TotalSeconds, 1, 600, " seconds"),
        ];
        foreach (var (key, value, min, max, unit) in ranges.Where(range => range.Value < range.Min || range.Value > range.Max))
            yield return $"{Section}:{key} is {value}{unit}. It must be between {min} and {max}{unit}.";

        if (!IPAddress.TryParse(Address, out var address))
            yield return $"{Section}:Address is '{Address}'. It must be an IP address, such as 127.0.0.1 or 0.0.0.0.";
        else if (!IPAddress.IsLoopback(address) && CertificateFile is null)
            yield return $"{Section}:Address is {Address}, so tokens would cross the network. Set {Section}:CertificateFile for TLS.";

        if (KeyFile is not null && CertificateFile is null)
            yield return $"{Section}:KeyFile is set. Set {Section}:CertificateFile too.";
    }
}
