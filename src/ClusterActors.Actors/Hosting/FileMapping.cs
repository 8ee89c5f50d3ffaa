using System.Globalization;
using System.Runtime.InteropServices;

namespace ClusterActors.Actors.Hosting;

/// <summary>A range of this process's memory that shows a part of a file, on Linux.</summary>
/// <remarks>
/// The runtime maps an assembly, and reads a method when it first runs. <c>cp</c> and <c>scp</c> write into the existing file, and so change
/// that memory. An assembly that is loaded from a stream or from a copy would be safe too, but it would lose its <c>Location</c>.
/// </remarks>
/// <param name="Start">The first address.</param>
/// <param name="Length">The length in bytes.</param>
/// <param name="Protection">The flags of <c>mprotect</c>.</param>
internal sealed partial record FileMapping(nint Start, nuint Length, int Protection)
{
    // The values of mman.h, which are the same on x64 and arm64.
    private const int Read = 1;
    private const int Write = 2;
    private const int Execute = 4;
    private const int PrivateAnonymous = 0x22;
    private const int MoveToFixedAddress = 3;
    private const nint Failed = -1;

    public bool IsWritable => (Protection & Write) != 0;

    /// <summary>Lists the readable mappings of a file. There are none on other systems.</summary>
    public static FileMapping[] Of(string file)
    {
        const string Maps = "/proc/self/maps";
        if (!OperatingSystem.IsLinux() || !File.Exists(Maps))
            return [];

        // The system shows paths without symbolic links.
        if (RealPath(file, buffer: 0) is not { } path)
            return [];
        var lines = File.ReadLines(Maps).Where(line => line.EndsWith($" {path}", StringComparison.Ordinal));
        return [.. lines.Select(Parse).Where(mapping => (mapping.Protection & Read) != 0)];
    }

    /// <summary>Atomically replaces the range with a copy that no file backs. Other threads may read it meanwhile, but must not write.</summary>
    /// <exception cref="Win32Exception">The system has refused.</exception>
    public unsafe void Detach()
    {
        var copy = Map(0, Length, Read | Write, PrivateAnonymous, descriptor: -1, offset: 0);
        if (copy == Failed)
            throw new Win32Exception();
        NativeMemory.Copy((void*)Start, (void*)copy, Length);
        if (Protect(copy, Length, Protection) == 0 && Remap(copy, Length, Length, MoveToFixedAddress, Start) != Failed)
            return;
        var failure = new Win32Exception();
        _ = Unmap(copy, Length);
        throw failure;
    }

    // A line begins like "7f3c1a200000-7f3c1a204000 r-xp".
    private static FileMapping Parse(string line)
    {
        var fields = line.Split(['-', ' '], 3);
        var start = nint.Parse(fields[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var end = nint.Parse(fields[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var protection = fields[2].Take(3).Sum(flag => flag switch { 'r' => Read, 'w' => Write, 'x' => Execute, _ => 0 });
        return new FileMapping(start, (nuint)(end - start), protection);
    }

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static partial string? RealPath(string path, nint buffer);

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint Map(nint address, nuint length, int protection, int flags, int descriptor, nint offset);

    [LibraryImport("libc", EntryPoint = "mprotect", SetLastError = true)]
    private static partial int Protect(nint address, nuint length, int protection);

    [LibraryImport("libc", EntryPoint = "mremap", SetLastError = true)]
    private static partial nint Remap(nint address, nuint length, nuint newLength, int flags, nint newAddress);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(nint address, nuint length);
}
