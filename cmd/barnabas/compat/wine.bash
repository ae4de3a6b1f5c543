# Sourced by scripts that run Windows programs.
#
#   start_wine DIR   creates a Wine prefix in DIR for this shell's wine commands; sets drive_c
#   stop_wine        ends all processes of that prefix, as a shutdown would

# shellcheck shell=bash

start_wine() {
	export WINEPREFIX=$1/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
	unset DISPLAY WAYLAND_DISPLAY
	drive_c=$WINEPREFIX/drive_c
	mkdir "$WINEPREFIX"
	wineserver --persistent # otherwise each command would boot Wine again
	wineboot --init >"$1/wineboot.log" 2>&1 || { cat "$1/wineboot.log"; return 1; }
	# Go's runtime takes its random numbers from a library that Wine 8 lacks.
	x86_64-w64-mingw32-gcc -Wall -Werror -shared -o "$drive_c/windows/system32/bcryptprimitives.dll" -x c - -ladvapi32 <<-'END'
		#include <windows.h>
		BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
		__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE p, SIZE_T n) { return SystemFunction036(p, (ULONG)n); }
	END
}

stop_wine() {
	[[ ${drive_c-} ]] || return 0 # WINEPREFIX may still be the user's
	wineserver --kill || true     # it may not be running
	wineserver --wait
}
