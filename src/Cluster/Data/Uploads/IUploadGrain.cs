using System.Security.Cryptography;
using System.Text;

namespace Cluster.Data.Uploads;

/// <summary>Stores a client's assemblies for the silos. The key is 0.</summary>
[Alias("Cluster.Data.IUploadGrain")]
internal interface IUploadGrain : IGrainWithIntegerKey
{
    /// <summary>Asks all silos whether they accept uploads, and which of these packages they lack.</summary>
    [Alias("Offer"), Idempotent, ResponseTimeout("00:00:30")]
    Task<UploadTerms> OfferAsync(PackageAssembly[] packages, CancellationToken cancellationToken);

    /// <summary>Records a build, and returns the hashes of its files that are not stored yet, each with the size of its pieces.</summary>
    [Alias("Begin"), Idempotent, ResponseTimeout("00:00:30")]
    Task<Dictionary<string, int>> BeginAsync(BuildFile[] files, int largestPiece, CancellationToken cancellationToken);

    /// <summary>Stores a piece of a file.</summary>
    [Alias("Write"), Idempotent, ResponseTimeout("00:00:30")]
    Task WriteAsync(string hash, int piece, [Immutable] byte[] content, CancellationToken cancellationToken);

    /// <summary>Verifies a file's pieces against its hash, and makes the file usable if they match.</summary>
    [Alias("Verify"), Idempotent, ResponseTimeout("00:01:00")]
    Task<bool> VerifyAsync(string hash, CancellationToken cancellationToken);
}

/// <summary>An assembly that need not be uploaded if the silos have it.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.PackageAssembly")]
internal sealed record PackageAssembly([property: Id(0)] string Name, [property: Id(1)] Version Version);

/// <summary>The silos' response to an upload offer.</summary>
/// <param name="Refusal">Why the silos refuse uploads, and how to fix it; null if they accept them.</param>
/// <param name="Lacking">The names of the packages to upload.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.UploadTerms")]
internal sealed record UploadTerms([property: Id(0)] string? Refusal, [property: Id(1)] string[] Lacking);

/// <summary>An assembly of a build.</summary>
/// <param name="Name">Its simple name.</param>
/// <param name="Module">Its module version ID.</param>
/// <param name="Hash">The SHA-256 of its file.</param>
/// <param name="Length">The file's size in bytes.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.BuildFile")]
internal sealed record BuildFile(
    [property: Id(0)] string Name, [property: Id(1)] Guid Module, [property: Id(2)] string Hash, [property: Id(3)] int Length)
{
    public static string HashOf(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content));
}

/// <summary>Upload conventions shared by clients and silos. A build is an assembly followed by its dependencies.</summary>
internal static class Builds
{
    public const string GrainName = "cluster-upload";

    public const int MaxBytes = 256 << 20;

    private const string Mark = "@sha256:";

    /// <summary>The name that jobs and streams store in place of a file's name. It is stored data, and must not change.</summary>
    public static string NameOf(IReadOnlyList<BuildFile> files)
    {
        var lines = string.Concat(files.Select(file => $"{file.Name} {file.Module:N} {file.Hash}\n"));
        return files[0].Name + Mark + BuildFile.HashOf(Encoding.UTF8.GetBytes(lines));
    }

    public static bool IsName([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] string? assembly) =>
        assembly?.Contains(Mark, StringComparison.Ordinal) == true;

    /// <summary>Whether user code must use the silo's copy of an assembly, if there is one, because they exchange its types.</summary>
    public static bool IsShared(string name) =>
        name.Split('.')[0] is "Cluster" or "Orleans" or "System" or "Microsoft" or "netstandard" or "mscorlib";
}
