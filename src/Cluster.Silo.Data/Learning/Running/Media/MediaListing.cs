using System.IO.Hashing;
using System.Text;
using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo.Files;

namespace Cluster.Learning.Running;

/// <summary>Finds the files and classes in a folder of images or sounds.</summary>
internal static class MediaListing
{
    /// <summary>The list of files is a part of each task's message.</summary>
    private const int MaxFiles = 200_000;

    private const int ValuesPerPart = 1 << 20;

    // Formats without a decoder are here too: they must fail the read, and not vanish from the table.
    private static readonly string[] Images = ".jpg .jpeg .jfif .png .webp .gif .bmp .tif .tiff .heic .heif .avif .ppm .pgm".Split(' ');
    private static readonly string[] Sounds = ".wav .mp3 .flac .ogg .opus .m4a .aac .aif .aiff .au".Split(' ');

    /// <exception cref="TableException">The folder is not laid out as a table.</exception>
    public static TableSource Find(string path, MediaFormat format, LearningServices services, CancellationToken cancellationToken)
    {
        services.Media.ThrowIfMissing();
        var (stores, isStored) = (new StoreInputs(services.Stores.Stores, cancellationToken), StorePaths.IsStorePath(path));
        var listed = InputListing.List([path], stores, cancellationToken);
        var root = MediaFolder.WithSlashes(isStored ? stores.Normalize(path) : Path.GetFullPath(path)).TrimEnd('/') + "/";
        if (!listed.All(file => MediaFolder.WithSlashes(file.Path).StartsWith(root, StringComparison.Ordinal)))
            throw new TableException($"{path} is not a folder. Give the folder that holds the {format.Column}s.");

        var extensions = format is ImageFormat ? Images : Sounds;
        var byKind = listed.Where(file => !file.Path[root.Length..].Split('/', Path.DirectorySeparatorChar).Any(IsHidden))
            .ToLookup(file => extensions.Contains(Path.GetExtension(file.Path), StringComparer.OrdinalIgnoreCase));
        var folder = new MediaFolder(root, [.. byKind[true].Select(file => file.ReadWith(services.Stores))], format, services.Media);
        if (folder.Files.Length == 0)
            throw new TableException($"{path} holds no {format.Column}s: no file has an extension such as {extensions[0]}.");
        if (folder.Files.Length > MaxFiles)
            throw new TableException($"{path} holds {folder.Files.Length:N0} files, and the limit is {MaxFiles:N0}. Divide the folder.");

        folder = WithClasses(folder);
        var (rows, size) = (folder.Files.Length, Math.Clamp(ValuesPerPart / format.Values, 8, 64));
        var parts = Enumerable.Sequence(0, rows - 1, size)
            .Select(first => new TablePart(0, new RowRange(first, first + 1, Math.Min(size, rows - first)), first));
        return new TableSource(Guid.NewGuid(), [], [.. parts], new CsvSettings(), [])
        {
            Media = folder,
            Warnings = [.. Warnings(folder, [.. byKind[false]], isStored ? [] : Directory.GetDirectories(root))],
        };
    }

    private static bool IsHidden(string name) => name is ['.', ..] or "__MACOSX" or "Thumbs.db" or "desktop.ini";

    private static MediaFolder WithClasses(MediaFolder folder)
    {
        string[] classes = [.. folder.Files.Select(folder.LabelOf).OfType<string>().Distinct().Order(StringComparer.Ordinal)];
        if (classes.Length == 0)
            return folder;
        if (Array.Find(folder.Files, file => folder.LabelOf(file) is null) is { } loose)
            throw new TableException($"{loose.Path} has no class. Move it into a subfolder such as '{classes[0]}', or out of the folder.");
        if (classes.Length > ColumnProfile.MaxCategories)
        {
            throw new TableException(
                $"{folder.Root} has {classes.Length:N0} subfolders. Each is a class, and the limit is {ColumnProfile.MaxCategories:N0}.");
        }

        // A network's shard is a range of rows. In name order it would hold one class, whose mean BatchNorm would subtract.
        var mixed = folder.Files.OrderBy(file => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(folder.NameOf(file))));
        return folder with { Classes = classes, Files = [.. mixed] };
    }

    private static IEnumerable<string> Warnings(MediaFolder folder, InputFile[] others, string[] subfolders)
    {
        if (others.Length > 0)
            yield return $"{MediaFindings.Naming(folder.NameOf(others[0]), others.Length)} is left out because of its extension.";
        if (Array.Find(folder.Files, file => folder.NameOf(file).AsSpan().Count('/') > 1) is { } deep)
            yield return $"{folder.NameOf(deep)} has the label '{folder.LabelOf(deep)}': only the first level of subfolders names classes.";
        var unread = subfolders.Select(path => Path.GetFileName(path)).Where(name => !IsHidden(name)).Except(folder.Classes).ToList();
        if (unread.Count > 0)
        {
            yield return $"Subfolder {MediaFindings.Naming(unread.Min(StringComparer.Ordinal)!, unread.Count)} is not a class: "
                + $"it holds no {folder.Format.Column}s, or it is a link.";
        }
    }
}
