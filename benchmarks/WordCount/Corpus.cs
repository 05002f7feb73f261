namespace Cluster.Benchmarks.WordCount;

/// <summary>Generates input of a given size by repeating the bundled texts.</summary>
internal static class Corpus
{
    /// <summary>The texts, each ending in LF.</summary>
    public static byte[] Texts()
    {
        using var all = new MemoryStream();
        foreach (var file in Directory.EnumerateFiles(Folder(), "*.txt").Order(StringComparer.Ordinal))
        {
            var text = File.ReadAllBytes(file);
            all.Write(text);
            if (text[^1] != (byte)'\n')
                all.WriteByte((byte)'\n');
        }

        return all.ToArray();
    }

    public static void Write(string file, long bytes)
    {
        var texts = Texts();
        using var stream = File.Create(file);
        while (stream.Length < bytes)
            stream.Write(texts);
    }

    /// <summary>Writes random words of nine letters and digits. Nearly all are distinct, like IDs or addresses.</summary>
    public static void WriteDifferent(string file, long bytes)
    {
        const int WordBytes = 10;
        const int WordsALine = 10;
        var random = new Random(1);
        var line = new byte[WordBytes * WordsALine];
        using var stream = new BufferedStream(File.Create(file), 1 << 20);
        for (long written = 0; written < bytes; written += line.Length)
        {
            random.GetItems("abcdefghijklmnopqrstuvwxyz0123456789"u8, line);
            for (var end = WordBytes - 1; end < line.Length; end += WordBytes)
                line[end] = (byte)(end == line.Length - 1 ? '\n' : ' ');

            stream.Write(line);
        }
    }

    private static string Folder()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            var folder = Path.Combine(at.FullName, "samples", "data", "text");
            if (Directory.Exists(folder))
                return folder;
        }

        throw new InvalidOperationException(
            $"No samples/data/text above {AppContext.BaseDirectory}: run the benchmarks from a build in the source tree.");
    }
}
