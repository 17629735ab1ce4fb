/** The newest kernel that Debian has. */
import { testKernel } from './run-on-kernel.ts'

testKernel('sid')
