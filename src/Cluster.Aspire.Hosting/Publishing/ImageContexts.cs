using Cluster.LocalHosting.Processes;
using Cluster.Shared;

namespace Cluster.AspireHosting;

/// <summary>The build context of the silos' image.</summary>
/// <param name="Context">The folder with the Dockerfile.</param>
/// <param name="Grains">The paths of the grain libraries in the image.</param>
internal sealed record SiloImage(string Context, IReadOnlyList<string> Grains)
{
    public string Program => Path.Combine(Context, "app");
}

/// <summary>
/// Writes folders with a Dockerfile and its files. Projects are compiled on this machine, so an image build needs neither their sources nor
/// the user's package feeds.
/// </summary>
internal sealed class ImageContexts(IDistributedApplicationBuilder builder, CancellationToken cancellation)
{
    private const string ArgumentsKey = "Cluster:PublishArguments";

    public async Task<SiloImage> WriteSiloAsync(IResource silo, IEnumerable<IProjectMetadata> libraries)
    {
        var context = Clear("silo");
        var program = silo is ProjectResource project
            ? await PublishAsync(project.GetProjectMetadata(), Path.Combine(context, "app"))
            : CopyStock("Cluster.Node", context);
        var grains = new List<string>();
        foreach (var library in libraries.DistinctBy(library => library.ProjectPath))
        {
            var folder = $"app/grains/{Path.GetFileNameWithoutExtension(builder.AssemblyOf(library))}";
            grains.Add($"/{folder}/{await PublishAsync(library, Path.Combine(context, folder))}");
        }

        return new(await WriteDockerfileAsync(context, program), grains);
    }

    public Task<string> WriteDashboardAsync()
    {
        var context = Clear("dashboard");
        return WriteDockerfileAsync(context, CopyStock("Cluster.Dashboard", context));
    }

    public async Task<string> WriteObjectsAsync()
    {
        var context = Clear("objects");
        using var script = new StreamReader(typeof(ImageContexts).Assembly.GetManifestResourceStream("start-objects")!);
        await WriteAsync(context, "start-objects", await script.ReadToEndAsync(cancellation));
        await WriteAsync(context, "Dockerfile", """
            ARG OBJECTS_IMAGE=docker.io/chrislusf/seaweedfs:4.18
            FROM ${OBJECTS_IMAGE}
            COPY start-objects /
            ENTRYPOINT ["sh", "/start-objects"]
            """);
        return context;
    }

    private async Task<string> WriteDockerfileAsync(string context, string program)
    {
        var platforms = Directory.EnumerateFiles(context, "platform.txt", SearchOption.AllDirectories).Select(File.ReadAllText);
        if (platforms.FirstOrDefault(platform => platform.Split('-')[0] is "win" or "osx") is { } other)
        {
            throw new DistributedApplicationException(
                $"Cluster's packages were packed for {other.Trim()}, and containers run Linux. Pack them with -p:AllPlatforms=true.");
        }

        await WriteAsync(context, "Dockerfile", $$"""
            ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0
            FROM ${RUNTIME_IMAGE}
            # A new volume inherits the owner of its mount point.
            RUN install -d -o $APP_UID -g $APP_UID -m 0750 /data && install -d /files/out
            # The base image has no Kerberos library, and Npgsql's search for it prints an error.
            ENV PGGSSENCMODE=disable CLUSTER_DATA=/data
            COPY --chmod=755 app /app
            WORKDIR /app
            USER $APP_UID
            ENTRYPOINT ["dotnet", "{{program}}"]
            """);
        return context;
    }

    /// <summary>Copies the package's programs, and returns the file name of one.</summary>
    private string CopyStock(string program, string context)
    {
        var tools = Path.GetDirectoryName(builder.StockAssembly(program))!;
        foreach (var file in Directory.EnumerateFiles(tools, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(context, "app", Path.GetRelativePath(tools, file)));
            copy.Directory!.Create();
            File.Copy(file, copy.FullName);
        }

        return program + ".dll";
    }

    /// <summary>Publishes a project, and returns the file name of its assembly.</summary>
    private async Task<string> PublishAsync(IProjectMetadata project, string folder)
    {
        var options = (builder.Configuration[ArgumentsKey] ?? "--configuration Release").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string[] arguments = ["publish", project.ProjectPath, "--output", folder, "--disable-build-servers", .. options];
        var (exitCode, output) = await new ProcessLauncher().CaptureAsync(
            new ProcessSpec(DotnetHost.Find(), arguments, ProcessEnvironment.Inherited(), builder.AppHostDirectory), cancellation);
        return exitCode == 0
            ? Path.GetFileName(builder.AssemblyOf(project))
            : throw new DistributedApplicationException($"'dotnet {string.Join(' ', arguments)}' failed:\n{output}");
    }

    private string Clear(string name)
    {
        var folder = new DirectoryInfo(Path.Combine(builder.AppHostDirectory, "obj", "images", name));
        Disk.DeleteFolder(folder.FullName);
        folder.Create();
        return folder.FullName;
    }

    private Task WriteAsync(string context, string file, string text) =>
        File.WriteAllTextAsync(Path.Combine(context, file), text.ReplaceLineEndings("\n") + "\n", cancellation);
}
