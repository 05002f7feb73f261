using System.ComponentModel.DataAnnotations;

namespace Cluster.Registers;

/// <summary>Options for using registers in a client process. Bound from the configuration section <c>Cluster:Registers</c>.</summary>
public sealed class RegistersClientOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Registers";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how long an operation may take before it throws <see cref="QuorumUnreachableException"/> or
    /// <see cref="OutcomeUnknownException"/>. The range is 100 ms to 1 hour; the default is 5 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(5);
}
