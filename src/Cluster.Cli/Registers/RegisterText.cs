using System.CommandLine.Parsing;
using System.Globalization;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary>Formats registers for display.</summary>
internal static class RegisterText
{
    /// <summary>The placeholder for the version of an absent register.</summary>
    public const string Absent = "none";

    public static RegisterVersion ParseVersion(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        try
        {
            return text == Absent ? RegisterVersion.None : RegisterVersion.Parse(text);
        }
        catch (FormatException e)
        {
            result.AddError(e.Message);
            return default;
        }
    }

    /// <summary>Describes the actual version after a failed comparison.</summary>
    public static string Found<T>(string name, RegisterValue<T> current) =>
        $"{NameArgument.Display(name)} {(current.Exists ? "has" : "is absent, at")} version {current.Version}";

    public static string Type(RegisterType type) => type switch
    {
        RegisterType.GrowOnlyCounter => "grow-only-counter",
        RegisterType.MultiValue => "multi-value",
        _ => type.ToString().ToLowerInvariant(),
    };

    public static string Level(ConsistencyKind level) =>
        level == ConsistencyKind.BoundedStaleness ? "bounded" : level.ToString().ToLowerInvariant();

    /// <summary>A value as it is printed; null is an empty line.</summary>
    public static string Value(AnyValue? value) => value is null or { IsNull: true } ? "" : value.ToString();

    public static string Latency(TimeSpan? latency) => latency switch
    {
        null => "-",
        { Ticks: long.MaxValue } => "failed",
        { } time => $"{time.TotalMilliseconds.ToString("0.##", CultureInfo.InvariantCulture)} ms",
    };

    public static string Version(RegisterVersion version) => version == RegisterVersion.None ? "-" : version.ToString();

    /// <summary>Summarizes whether the replicas are up to date.</summary>
    public static string Agreement(RegisterStatus register)
    {
        var (behind, silent) =
            (register.Replicas.Count(replica => replica.IsBehind), register.Replicas.Count(replica => !replica.IsReachable));
        return (behind, silent) switch
        {
            (0, 0) => "agree",
            (_, 0) => $"{behind} behind",
            (0, _) => $"{silent} not reached",
            _ => $"{behind} behind, {silent} not reached",
        };
    }

    public static string State(RegisterReplicaStatus replica) => replica switch
    {
        { IsReachable: false } => "not reached",
        { Votes: false } => "catching up",
        { IsBehind: true } => "behind",
        _ => "agrees",
    };

    public static string Expiry(DateTimeOffset? expiresAt) =>
        RegisterInUse.SecondsUntil(expiresAt) is { } left ? $", expires in {Duration.Format(TimeSpan.FromSeconds(left))}" : "";
}
