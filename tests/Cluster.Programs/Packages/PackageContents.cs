using System.IO.Compression;
using System.IO.Enumeration;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using System.Xml.Linq;

namespace Cluster.Programs.Packages;

/// <summary>What every package must have: a licence, a description, a readme, symbols, and notices for the libraries in it.</summary>
internal static class PackageContents
{
    private static readonly string[] Assets = ["runtime", "native", "runtimeTargets"];

    /// <param name="path">The package.</param>
    /// <param name="restored">The folder of restored packages, whose manifests state their licences.</param>
    public static void Check(string path, string restored)
    {
        using var package = ZipFile.OpenRead(path);
        var manifest = XDocument.Parse(Text(Assert.Single(Named("*.nuspec"))));
        Assert.Equal("MIT", Licence(manifest));
        Assert.Equal("The Cluster authors", Field(manifest, "authors")?.Value);
        Assert.EndsWith(".", Field(manifest, "description")?.Value);
        Assert.StartsWith("# ", Text(package.GetEntry(Field(manifest, "readme")!.Value)));
        Assert.Contains("The Cluster authors", Text(package.GetEntry("LICENSE")));
        Assert.All(Named("Cluster*.dll"), assembly => Assert.True(HasSymbols(assembly), $"{assembly} has no symbols."));

        Assert.Empty(Named("*.deps.json").SelectMany(OutdatedAssemblies));

        var rows = Text(package.GetEntry("THIRD-PARTY-NOTICES.md")).Split('\n')
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .SelectMany(cells => cells[1].Split(", ").Select(name => (Pattern: name.Trim('`'), Licence: cells[2])))
            .ToList();
        Assert.All(Named("*.deps.json").SelectMany(Libraries).Distinct(), library =>
        {
            var name = library.Split('/')[0];
            var listed = rows.Find(row => FileSystemName.MatchesSimpleExpression(row.Pattern, name)).Licence;
            Assert.True(listed is not null, $"THIRD-PARTY-NOTICES.md does not list {name}.");

            // A few manifests point to a file or an address instead of naming their licence.
            var theirs = XDocument.Load(Path.Combine(restored, $"{library}/{name}.nuspec".ToLowerInvariant()));
            Assert.Equal(Licence(theirs) ?? listed, listed);
        });

        IEnumerable<ZipArchiveEntry> Named(string pattern) =>
            package.Entries.Where(entry => FileSystemName.MatchesSimpleExpression(pattern, entry.Name));
    }

    /// <summary>The packages whose binaries a program contains, as NAME/VERSION.</summary>
    private static List<string> Libraries(ZipArchiveEntry dependencies)
    {
        var root = JsonElement.Parse(Text(dependencies));
        return
        [
            .. root.GetProperty("targets").EnumerateObject().SelectMany(target => target.Value.EnumerateObject())
                .Where(library => Assets.Any(kind => library.Value.TryGetProperty(kind, out _)))
                .Select(library => library.Name)
                .Where(name => root.GetProperty("libraries").GetProperty(name).GetProperty("type").ValueEquals("package")),
        ];
    }

    /// <summary>Where programs share a folder, publishing keeps the file with the later date, which may be the earlier version.</summary>
    private static IEnumerable<string> OutdatedAssemblies(ZipArchiveEntry dependencies) =>
        from target in JsonElement.Parse(Text(dependencies)).GetProperty("targets").EnumerateObject()
        from library in target.Value.EnumerateObject()
        from file in library.Value.TryGetProperty("runtime", out var files) ? files.EnumerateObject().ToList() : []
        let packed = dependencies.Archive.GetEntry(dependencies.FullName[..^dependencies.Name.Length] + Path.GetFileName(file.Name))
        where packed is not null && file.Value.TryGetProperty("assemblyVersion", out var needed)
            && VersionOf(packed) < Version.Parse(needed.GetString()!)
        select $"{dependencies.Name} needs {library.Name}";

    private static Version VersionOf(ZipArchiveEntry assembly)
    {
        using var reader = Open(assembly);
        return reader.GetMetadataReader().GetAssemblyDefinition().Version;
    }

    private static bool HasSymbols(ZipArchiveEntry assembly)
    {
        using var reader = Open(assembly);
        return reader.ReadDebugDirectory().Any(entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
    }

    private static PEReader Open(ZipArchiveEntry assembly)
    {
        using var packed = assembly.Open();
        var bytes = new MemoryStream();
        packed.CopyTo(bytes);
        bytes.Position = 0;
        return new PEReader(bytes);
    }

    private static string? Licence(XDocument manifest) =>
        Field(manifest, "license") is { } licence && licence.Attribute("type")?.Value == "expression" ? licence.Value : null;

    private static XElement? Field(XDocument manifest, string name) =>
        manifest.Descendants().FirstOrDefault(element => element.Name.LocalName == name);

    private static string Text(ZipArchiveEntry? entry)
    {
        Assert.NotNull(entry);
        using var reader = new StreamReader(entry.Open());
        return reader.ReadToEnd();
    }
}
