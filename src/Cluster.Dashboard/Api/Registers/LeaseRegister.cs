using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>A request to write a register under a new lease.</summary>
/// <param name="Value">The text to write.</param>
/// <param name="Seconds">How long the register outlasts the last renewal: 1 to 3,600, 10 by default.</param>
internal sealed record LeaseRegister([property: JsonRequired] string Value, double? Seconds = null)
{
    /// <exception cref="ArgumentException">The duration is out of range.</exception>
    internal TimeSpan? Duration => Seconds switch
    {
        null => null,
        >= 1 and <= 3600 => TimeSpan.FromSeconds(Seconds.Value),
        _ => throw new ArgumentException($"seconds is {Seconds}; it must be from 1 to 3600."),
    };
}
