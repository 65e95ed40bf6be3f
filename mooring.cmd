@echo off
rem Starts Mooring on Windows. Builds the program when it is missing, or Git has changed the commit.
rem
rem   MOORING_JAVA_OPTS   more options for the JVM, such as -Xmx4g
rem   JAVA_HOME           the JDK to use, 17 or newer; without it, the java on the PATH
setlocal DisableDelayedExpansion
set "project=%~dp0"
set "jar=%project%cli\target\mooring.jar"
set "java=java"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"

rem This option exists from Java 17 on.
"%java%" --enable-native-access=ALL-UNNAMED -version >nul 2>&1
if errorlevel 1 goto no_java

rem Git's log of HEAD grows with each pull, checkout and commit.
for %%f in ("%project%.git\logs\HEAD") do set "built=%jar%.built%%~zf"
if not exist "%jar%" goto build
if exist "%built%" goto start

:build
del "%jar%.built*" >nul 2>&1
echo mooring: building (takes 1 to 4 minutes; the first build downloads dependencies) 1>&2
pushd "%project%"
call mvn -B -q -Pprogram -pl cli -am package 1>&2
set "status=%errorlevel%"
popd
if not "%status%"=="0" goto no_build
type nul >"%built%"

:start
set "options=-XX:+ExitOnOutOfMemoryError -XX:-OmitStackTraceInFastThrow -Dfile.encoding=UTF-8"
"%java%" %options% -Dsun.misc.unsafe.memory.access=allow %MOORING_JAVA_OPTS% -jar "%jar%" %*
exit /b %errorlevel%

:no_java
echo mooring: Java 17 or later is required. Install it, or set JAVA_HOME 1>&2
exit /b 1

:no_build
echo mooring: the build failed. It requires a JDK, and Maven (mvn) 3.8.7 or later on the PATH 1>&2
exit /b 1
