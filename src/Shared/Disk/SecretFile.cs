using System.Security.Cryptography;
using System.Text;

namespace Cluster.Shared;

/// <summary>The file in which a local cluster keeps its generated secret. Only its owner can read it.</summary>
internal static class SecretFile
{
    /// <summary>The setting that replaces the file.</summary>
    public const string Key = "Cluster:Secret";

    public const int SecretLength = 32;

    /// <summary>Whether the setting says that the cluster has no secret.</summary>
    public static bool IsOff(string? setting) => string.Equals(setting, "Off", StringComparison.OrdinalIgnoreCase);

    public static string? Read(string path) => File.Exists(path) ? Disk.ReadText(path).Trim() : null;

    /// <summary>Generates the secret if the file is missing. Processes that start together all get the same one.</summary>
    public static string ReadOrCreate(string path)
    {
        if (Read(path) is { } secret)
            return secret;

        var draft = $"{path}.{Guid.NewGuid():N}";
        try
        {
            using (var file = Disk.CreatePrivate(draft))
            {
                file.Write(Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(SecretLength, lowercase: true)));
                Disk.Flush(file);
            }

            Disk.TryMove(draft, path);
        }
        finally
        {
            Disk.Delete(draft);
        }

        return Disk.ReadText(path).Trim();
    }
}
