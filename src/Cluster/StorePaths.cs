using System.Diagnostics.CodeAnalysis;

namespace Cluster;

/// <summary>Distinguishes store paths, such as <c>store://main/sales/*.csv</c>, from local paths.</summary>
public static class StorePaths
{
    /// <summary>Returns whether a path begins with <c>store://</c>, <c>s3://</c> or <c>az://</c>. Only a silo can check the rest.</summary>
    public static bool IsStorePath([NotNullWhen(true)] string? path) =>
        path is not null
        && (path.StartsWith("store://", StringComparison.OrdinalIgnoreCase)
            || path.StartsWith("s3://", StringComparison.OrdinalIgnoreCase)
            || path.StartsWith("az://", StringComparison.OrdinalIgnoreCase));
}
