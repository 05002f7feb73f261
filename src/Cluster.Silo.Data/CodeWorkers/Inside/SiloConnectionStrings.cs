using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Compute;

/// <summary>Reads each connection string from the silo when it is used, because a password may have been rotated.</summary>
internal sealed class SiloConnectionStrings : ConfigurationProvider, IConfigurationSource
{
    public const string Section = "ConnectionStrings:";

    /// <summary>Set once the worker is connected.</summary>
    public OwnSilo? Silo { get; set; }

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override bool TryGet(string key, out string? value)
    {
        value = Silo is { } silo && key.StartsWith(Section, StringComparison.OrdinalIgnoreCase)
            ? silo.Ask(gate => gate.FindConnectionStringAsync(silo.Key, key[Section.Length..]))
            : null;
        return value is not null;
    }
}
