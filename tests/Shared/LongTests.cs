using System.Runtime.CompilerServices;
using Xunit.v3;

namespace Cluster;

/// <summary>
/// A test that a plain <c>dotnet test</c> skips, to keep the default run short. Continuous integration runs it.
/// </summary>
internal sealed class LongFactAttribute : FactAttribute
{
    public LongFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = WhySkipped;

    public static string? WhySkipped =>
        Environment.GetEnvironmentVariable("CLUSTER_TESTS") == "long" || LongestFactAttribute.WhySkipped is null
            ? null
            : "It takes long. CLUSTER_TESTS=long runs it, as .ci/run does.";
}

/// <inheritdoc cref="LongFactAttribute"/>
internal sealed class LongTheoryAttribute : TheoryAttribute
{
    public LongTheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = LongFactAttribute.WhySkipped;
}

/// <summary>A test that <c>.ci/run</c> skips too. <c>.ci/full</c> finds it by its trait.</summary>
internal sealed class LongestFactAttribute : FactAttribute, ITraitAttribute
{
    public LongestFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = WhySkipped;

    public static string? WhySkipped =>
        Environment.GetEnvironmentVariable("CLUSTER_TESTS") == "all" || Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full"
            ? null
            : "It takes very long. CLUSTER_TESTS=all runs it, as .ci/full does.";

    public static IReadOnlyCollection<KeyValuePair<string, string>> Traits { get; } = [new("length", "longest")];

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => Traits;
}

/// <inheritdoc cref="LongestFactAttribute"/>
internal sealed class LongestTheoryAttribute : TheoryAttribute, ITraitAttribute
{
    public LongestTheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = LongestFactAttribute.WhySkipped;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => LongestFactAttribute.Traits;
}
