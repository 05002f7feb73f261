using Microsoft.CodeAnalysis;

namespace Cluster.Tests;

/// <summary>The references of the programs that tests compile. Sharing them saves reading their metadata for each program.</summary>
internal static class CompilerReferences
{
    private static readonly MetadataReference[] Platform =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path) is "Cluster.dll" || Path.GetFileName(path).Split('.')[0] is "System" or "Orleans")
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    /// <summary>Returns the framework, Orleans, the client and the given files.</summary>
    public static IEnumerable<MetadataReference> Get(params string[] libraries) =>
        Platform.Concat(libraries.Select(path => MetadataReference.CreateFromFile(path)));
}
