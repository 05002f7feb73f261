using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.Programs.Packages;

/// <summary>Runs the resources of an Aspire manifest under podman, as a deployment tool would. It knows nothing about Cluster.</summary>
internal sealed partial class ManifestDeployment(Podman podman, string folder)
{
    private readonly Dictionary<string, string> _secrets = [];
    private readonly Dictionary<string, string> _images = [];
    private JsonObject _resources = [];

    public IEnumerable<string> Programs => _resources.Where(found => found.Value!["env"] is not null).Select(found => found.Key);

    /// <summary>Reads the folder's manifest. Generated secrets and built images are kept.</summary>
    public void Load() => _resources = JsonNode.Parse(File.ReadAllText(Path.Combine(folder, "manifest.json")))!["resources"]!.AsObject();

    /// <summary>Starts resources without waiting for each other, and without a restart policy.</summary>
    public async Task StartAsync(IEnumerable<string> names, bool withVolumes = true)
    {
        foreach (var name in names)
            await ImageOfAsync(_resources[name]!);

        foreach (var name in names)
        {
            var resource = _resources[name]!;
            var volumes = (withVolumes ? resource["volumes"]?.AsArray() : null) ?? [];
            string[] options =
            [
                "--network-alias", name,
                .. volumes.Select(volume => $"--volume={podman.Volume($"{volume!["name"]}")}:{volume["target"]}"),

                // From version 18, the official image has another data folder than its substitute.
                .. $"{resource["image"]}".Contains("/postgres:18") ? (string[])["--env=PGDATA=/var/lib/postgresql/18/docker"] : [],
                .. resource["entrypoint"] is { } entrypoint ? (string[])[$"--entrypoint={entrypoint}"] : [],
            ];
            await podman.StartAsync(
                name, await ImageOfAsync(resource),
                resource["env"]!.AsObject().Select(variable => KeyValuePair.Create(variable.Key, (string?)Resolve($"{variable.Value}"))),
                options, [.. (resource["args"]?.AsArray() ?? []).Select(argument => Resolve($"{argument}"))]);
        }
    }

    public string Resolve(string text) => Placeholder().Replace(text, match =>
    {
        var path = match.Groups[1].Value.Split('.');
        var (name, resource) = (path[0], _resources[path[0]]!);
        return path[1..] switch
        {
            ["inputs", "value"] => _secrets[name] = _secrets.GetValueOrDefault(name)
                ?? RandomNumberGenerator.GetHexString((int)resource["inputs"]!["value"]!["default"]!["generate"]!["minLength"]!),
            ["bindings", _, "host"] => name,
            ["bindings", var binding, "url"] =>
                Resolve($"{{{name}.bindings.{binding}.scheme}}://{name}:{{{name}.bindings.{binding}.port}}"),
            ["bindings", var binding, "port" or "targetPort"] => $"{resource["bindings"]![binding]!["targetPort"] ?? 8080}",
            var fields =>
                Resolve($"{fields.Aggregate(resource, (node, field) => node[field] ?? throw new KeyNotFoundException(match.Value))}"),
        };
    });

    /// <summary>The variables of deploy/base-images replace the public images.</summary>
    private async Task<string> ImageOfAsync(JsonNode resource)
    {
        if (resource["image"]?.ToString() is { } image)
            return Environment.GetEnvironmentVariable($"{image.Split('/', ':')[^2].ToUpperInvariant()}_IMAGE") ?? image;

        var source = Path.GetFullPath($"{resource["build"]?["context"] ?? resource["path"]}", folder);
        if (_images.TryGetValue(source, out var built))
            return built;

        var context = source;
        if (resource["build"] is null)
        {
            context = Path.Combine(folder, Path.GetFileNameWithoutExtension(source));
            await PackedLibraries.DotnetAsync(folder, [], "publish", source, "--output", context);
            await File.WriteAllTextAsync(Path.Combine(context, "Dockerfile"), $"""
                ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0
                FROM $RUNTIME_IMAGE
                WORKDIR /app
                COPY . .
                ENTRYPOINT ["dotnet", "{Path.GetFileName(context)}.dll"]
                """);
        }

        return _images[source] = await Podman.BuildAsync(context);
    }

    [GeneratedRegex(@"\{([\w-]+\.[\w.-]+)\}")]
    private static partial Regex Placeholder();
}
