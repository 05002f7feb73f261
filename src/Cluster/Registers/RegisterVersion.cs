using System.Globalization;

namespace Cluster.Registers;

/// <summary>
/// The position of a value in its register's history. Later values have greater versions. Do not compare the versions of different
/// registers.
/// </summary>
/// <remarks>
/// The string form (<see cref="ToString"/>, <see cref="Parse"/>) is stable, so a version can be stored and used by another process. A
/// weaker write is ordered after the strong write that it was based on, and before the next strong write.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterVersion")]
public readonly record struct RegisterVersion : IComparable<RegisterVersion>
{
    internal RegisterVersion(long time, long writer, long step) => (Time, Writer, Step) = (time, writer, step);

    /// <summary>
    /// Gets the version that precedes all others. A register that was never written has this version only until deleted registers are first
    /// removed from its shard, so use <see cref="RegisterValue{T}.Exists"/> to test for absence.
    /// </summary>
    public static RegisterVersion None => default;

    [Id(0)]
    internal long Time { get; init; }

    [Id(1)]
    internal long Writer { get; init; }

    [Id(2)]
    internal long Step { get; init; }

    /// <summary>The physical part of a weaker write's hybrid time, in ticks since year 1.</summary>
    [Id(3)]
    internal long Physical { get; init; }

    [Id(4)]
    internal int Logical { get; init; }

    [Id(5)]
    internal long Actor { get; init; }

    /// <summary>Whether it is the version of a strong write, or none.</summary>
    internal bool IsStrong => (Physical, Logical, Actor) == default;

    /// <summary>
    /// Returns the number of strong writes after an earlier strong version of the same register, up to and including this one. The next
    /// version returns 1. A transaction's write counts at least twice: once for its prepare and once for its commit.
    /// </summary>
    /// <returns>
    /// The number of writes, or null if it is unknown: either version belongs to a weaker write, deleted registers were removed from the
    /// shard between the two versions, or the register was lost and is at <see cref="None"/>.
    /// </returns>
    /// <exception cref="ArgumentException">
    /// <paramref name="earlier"/> is later than this version, and this version is not <see cref="None"/>.
    /// </exception>
    public long? ChangesSince(RegisterVersion earlier)
    {
        if (earlier > this)
            return this == None ? null : throw new ArgumentException($"Version {earlier} is later than {this}.", nameof(earlier));
        var areOfOneSeries = IsStrong && earlier.IsStrong && (Time, Writer) == (earlier.Time, earlier.Writer);
        return areOfOneSeries ? Step - earlier.Step : null;
    }

    /// <summary>Parses the string form of a version.</summary>
    /// <exception cref="FormatException">The string is not a valid version.</exception>
    public static RegisterVersion Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var parts = text.Split('.');
        return parts.Length is 3 or 6
            && Number(parts[0], out var time)
            && Hexadecimal(parts[1], out var writer)
            && Number(parts[2], out var step)
            && Number(parts.ElementAtOrDefault(3) ?? "0", out var physical)
            && Number(parts.ElementAtOrDefault(4) ?? "0", out var logical)
            && logical <= int.MaxValue
            && Hexadecimal(parts.ElementAtOrDefault(5) ?? "0", out var actor)
            ? new RegisterVersion(time, writer, step) { Physical = physical, Logical = (int)logical, Actor = actor }
            : throw new FormatException(
                $"'{text}' is not a register version. A version looks like 0.0.12 or 0.0.12.638995000000000000.0.9f86d081.");
    }

    /// <inheritdoc/>
    public int CompareTo(RegisterVersion other)
    {
        var order = CompareTimes((Time, Writer, Step), (other.Time, other.Writer, other.Step));
        return order == 0 ? CompareTimes((Physical, Logical, Actor), (other.Physical, other.Logical, other.Actor)) : order;
    }

    /// <summary>Returns the version as a string, such as <c>0.0.12</c>.</summary>
    public override string ToString() => IsStrong
        ? string.Create(CultureInfo.InvariantCulture, $"{Time}.{Writer:x}.{Step}")
        : string.Create(CultureInfo.InvariantCulture, $"{Time}.{Writer:x}.{Step}.{Physical}.{Logical}.{Actor:x}");

    private static int CompareTimes((long, long, long) one, (long, long, long) other) => one.CompareTo(other);

    private static bool Number(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static bool Hexadecimal(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);

    /// <summary>Returns whether <paramref name="left"/> is earlier than <paramref name="right"/>.</summary>
    public static bool operator <(RegisterVersion left, RegisterVersion right) => left.CompareTo(right) < 0;

    /// <summary>Returns whether <paramref name="left"/> is later than <paramref name="right"/>.</summary>
    public static bool operator >(RegisterVersion left, RegisterVersion right) => left.CompareTo(right) > 0;

    /// <summary>Returns whether <paramref name="left"/> is earlier than or equal to <paramref name="right"/>.</summary>
    public static bool operator <=(RegisterVersion left, RegisterVersion right) => left.CompareTo(right) <= 0;

    /// <summary>Returns whether <paramref name="left"/> is later than or equal to <paramref name="right"/>.</summary>
    public static bool operator >=(RegisterVersion left, RegisterVersion right) => left.CompareTo(right) >= 0;
}
